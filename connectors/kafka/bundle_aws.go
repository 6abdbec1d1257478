//go:build !weir_lean

package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/sasl/aws"

	"github.com/weirstream/weir/internal/awslogin"
)

func init() { awsKeysOf = keysFromSDK }

// iamOptions are those of IAMLoginModule, and awsMachineRole.
var iamOptions = []string{
	"awsProfileName", "awsRoleArn", "awsRoleSessionName", "awsRoleExternalId", "awsRoleAccessKeyId", "awsRoleSecretAccessKey",
	"awsRoleSessionToken", "awsStsRegion", "awsMachineRole",
}

func keysFromSDK(jaas map[string]string) (awsKeys, error) {
	for _, name := range slices.Sorted(maps.Keys(jaas)) {
		if !slices.Contains(iamOptions, name) && !slices.Contains(ignoredIAMOptions, name) {
			return nil, fmt.Errorf("sasl.jaas.config: %s has no option %s; it takes %s", mskIAM, name, strings.Join(iamOptions, ", "))
		}
		if strings.HasPrefix(name, "awsRole") && jaas[name] != "" && jaas["awsRoleArn"] == "" {
			return nil, fmt.Errorf("sasl.jaas.config: %s needs awsRoleArn", name)
		}
	}
	login := awslogin.Login{
		AccessKey: jaas["awsRoleAccessKeyId"], SecretKey: jaas["awsRoleSecretAccessKey"], SessionToken: jaas["awsRoleSessionToken"],
		Profile: jaas["awsProfileName"], MachineRole: strings.EqualFold(jaas["awsMachineRole"], "true"),
		Role: awslogin.Role{ARN: jaas["awsRoleArn"], SessionName: jaas["awsRoleSessionName"], ExternalID: jaas["awsRoleExternalId"]},
	}
	if (login.AccessKey == "") != (login.SecretKey == "") {
		return nil, errors.New("sasl.jaas.config: awsRoleAccessKeyId and awsRoleSecretAccessKey belong together: give both or none")
	}
	provider := login.Provider(jaas["awsStsRegion"])
	return func(ctx context.Context) (aws.Auth, error) {
		key, err := provider.Retrieve(ctx)
		if err != nil {
			return aws.Auth{}, fmt.Errorf("no credentials for %s; the role of an EC2 instance needs awsMachineRole=true in "+
				"sasl.jaas.config: %w", mskIAM, err)
		}
		return aws.Auth{AccessKey: key.AccessKeyID, SecretKey: key.SecretAccessKey, SessionToken: key.SessionToken, UserAgent: "weir"}, nil
	}, nil
}
