package kafka

import (
	"context"
	"errors"
	"strings"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/aws"
)

// mskIAM is the mechanism of Amazon MSK for IAM identities.
const mskIAM = "AWS_MSK_IAM"

// ignoredIAMOptions tune Java's search for credentials. Sources and sinks log them.
var ignoredIAMOptions = []string{"awsDebugCreds", "awsMaxRetries", "awsMaxBackOffTimeMs", "awsAddDefaultProviders"}

// awsKeys returns the credentials for a connection.
type awsKeys func(context.Context) (aws.Auth, error)

// awsKeysOf reads the options in sasl.jaas.config. It is nil in a lean binary, which lacks AWS's SDK.
var awsKeysOf func(jaas map[string]string) (awsKeys, error)

// usesIAM reports whether the properties select a login of the library aws-msk-iam-auth. MSK takes its two mechanisms on the same
// ports and for the same identities, so both become AWS_MSK_IAM.
func usesIAM(properties map[string]string) bool {
	handlers := properties["sasl.login.callback.handler.class"] + properties["sasl.client.callback.handler.class"]
	mechanism := properties["sasl.mechanism"]
	return mechanism == mskIAM || mechanism == "OAUTHBEARER" && properties[tokenEndpoint] == "" && isIAMHandler(handlers)
}

// isUsedIAMHandler reports whether a property names AWS's callback handler, and the login is one that it stands for.
func isUsedIAMHandler(properties map[string]string, name string) bool {
	return isIAMHandler(properties[name]) && usesIAM(properties)
}

func isIAMHandler(class string) bool { return strings.Contains(class, "software.amazon.msk.auth.iam.") } // it may be shaded

func iamOf(jaas map[string]string) (*SASL, error) {
	if awsKeysOf == nil {
		return nil, errors.New(mskIAM + " needs AWS's SDK, which this binary lacks: build it without the tag weir_lean")
	}
	keys, err := awsKeysOf(jaas)
	return &SASL{Mechanism: mskIAM, User: jaas["awsRoleArn"], aws: keys}, err
}

func (s *SASL) iamMechanism() (_ sasl.Mechanism, err error) {
	if s.aws == nil { // it was written as a literal
		if s, err = iamOf(map[string]string{"awsRoleArn": s.User}); err != nil {
			return nil, err
		}
	}
	return aws.ManagedStreamingIAM(s.aws), nil
}
