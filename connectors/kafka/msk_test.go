package kafka

import (
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/awstest"
)

// mskBroker is only signed. Nothing connects to it.
const mskBroker = "b-1.shop.abc123.c2.kafka.eu-west-1.amazonaws.com"

const withRole = `awsRoleArn="` + awstest.Role + `" `

func mskProperties(options string) map[string]string {
	return map[string]string{
		"security.protocol": "SASL_SSL", "sasl.mechanism": "AWS_MSK_IAM",
		"sasl.jaas.config":                   "software.amazon.msk.auth.iam.IAMLoginModule required " + options + ";",
		"sasl.client.callback.handler.class": "software.amazon.msk.auth.iam.IAMClientCallbackHandler",
	}
}

// mskLogin returns a function that makes the first message of a connection.
func mskLogin(t *testing.T, properties map[string]string) func() map[string]string {
	c, err := ClusterOf(properties)
	if err != nil || len(IgnoredProperties(properties))+len(c.tuning.ignored) > 0 {
		t.Fatalf("%v; ignored: %q", err, c.tuning.ignored)
	}
	return func() (fields map[string]string) {
		m, _ := c.SASL.mechanism()
		_, message, err := m.Authenticate(t.Context(), mskBroker+":9098")
		if err != nil || json.Unmarshal(message, &fields) != nil || m.Name() != "AWS_MSK_IAM" {
			t.Fatalf("%s: %s, %v", m.Name(), message, err)
		}
		return fields
	}
}

func wantKeys(t *testing.T, login func() map[string]string, keys ...string) {
	t.Helper()
	for _, key := range keys {
		if got := login()["x-amz-credential"]; !strings.HasPrefix(got, key+"/") {
			t.Errorf("signed by %s, want %s", got, key)
		}
	}
}

func TestMSKSignature(t *testing.T) {
	awstest.NewFakeSTS(t, time.Hour)
	f := mskLogin(t, mskProperties(withRole))()
	query := url.Values{"Action": {"kafka-cluster:Connect"}, "X-Amz-Security-Token": {awstest.Token}}
	for _, name := range []string{"X-Amz-Algorithm", "X-Amz-Credential", "X-Amz-Date", "X-Amz-Expires", "X-Amz-SignedHeaders"} {
		query.Set(name, f[strings.ToLower(name)])
	}
	awstest.Verify(t, awstest.Signed{
		Method: "GET", URL: "https://" + mskBroker + "/?" + query.Encode(),
		Service: "kafka-cluster", Region: "eu-west-1", Time: f["x-amz-date"], Signature: f["x-amz-signature"],
	})
}

// MSK refuses a key that is about to expire ("Session too short"), and a renewed one whose session has another name ("Cannot change
// principals during re-authentication").
func TestMSKIdentities(t *testing.T) {
	for name, c := range map[string]struct {
		options     string
		lifetime    time.Duration
		keys, calls string
	}{
		"node":         {"", time.Hour, "node node", ""},
		"role":         {withRole + "awsRoleSessionName=orders awsRoleExternalId=partner", time.Hour, "role1 role1", "node|orders|partner|3600"},
		"own key":      {withRole + "awsRoleAccessKeyId=own awsRoleSecretAccessKey=s", time.Hour, "role1", "own|weir||3600"},
		"expiring":     {withRole, 4 * time.Minute, "role1 role2", "node|weir||3600 node|weir||3600"},
		"web identity": {"awsStsRegion=us-west-2", 4 * time.Minute, "role1 role2", "jwt|weir|| jwt|weir||"},
	} {
		t.Run(name, func(t *testing.T) {
			sts := awstest.NewFakeSTS(t, c.lifetime)
			if name == "web identity" {
				file := t.TempDir() + "/token"
				os.WriteFile(file, []byte("jwt"), 0o600)
				t.Setenv("AWS_ACCESS_KEY_ID", "")
				t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", file)
				t.Setenv("AWS_ROLE_ARN", awstest.Role)
			}
			wantKeys(t, mskLogin(t, mskProperties(c.options)), strings.Fields(c.keys)...)
			if sts.Calls() != c.calls {
				t.Errorf("STS got %q, want %q", sts.Calls(), c.calls)
			}
		})
	}
}

func TestMSKReadsRotatedProfile(t *testing.T) {
	awstest.NewFakeSTS(t, time.Hour)
	properties := mskProperties("awsProfileName=etl")
	properties["sasl.mechanism"] = "OAUTHBEARER"
	properties["sasl.client.callback.handler.class"] = "software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler"
	login := mskLogin(t, properties)
	for _, key := range []string{"first", "second"} {
		profile := fmt.Appendf(nil, "[etl]\naws_access_key_id=%s\naws_secret_access_key=s", key)
		os.WriteFile(os.Getenv("AWS_SHARED_CREDENTIALS_FILE"), profile, 0o600)
		wantKeys(t, login, key)
	}
}

// Java's library falls back to the default identity if a role or a profile fails.
func TestMSKMistakes(t *testing.T) {
	awstest.NewFakeSTS(t, time.Hour)
	for options, want := range map[string]string{
		"awsRoleARN=x": "has no option awsRoleARN", "awsRoleExternalId=x": "needs awsRoleArn",
		withRole + "awsRoleAccessKeyId=x":                 "belong together",
		"awsRoleArn=arn:aws:iam::123456789012:role/other": "AccessDenied", "awsProfileName=absent": "absent",
	} {
		c, err := ClusterOf(mskProperties(options))
		if err == nil {
			_, err = c.SASL.aws(t.Context())
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", options, err, want)
		}
	}
}

func TestIAMHandlerWithAnotherMechanismIsReported(t *testing.T) {
	const handler = "sasl.client.callback.handler.class"
	properties := mskProperties(`username="ann" password="secret"`)
	properties["sasl.mechanism"] = "SCRAM-SHA-512"
	c, err := ClusterOf(properties)
	if err != nil {
		t.Fatal(err)
	}
	for _, ignored := range [][]string{IgnoredProperties(properties), c.tuning.ignored} {
		if !slices.Equal(ignored, []string{handler}) {
			t.Errorf("ignored: %q, want only %s", ignored, handler)
		}
	}
}
