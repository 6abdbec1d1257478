package s3

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/weirstream/weir/internal/awslogin"
)

// usesChain reports whether something says that there are credentials of another kind than a key: the role of a pod or of this machine,
// a web identity, or a profile of ~/.aws/config, which may have a role or single sign-on.
func usesChain(o Options) bool {
	if o.MachineRole {
		return true
	}
	for _, name := range []string{"AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_CREDENTIALS_FULL_URI", "AWS_CONFIG_FILE"} {
		if os.Getenv(name) != "" {
			return true
		}
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return false
	}
	_, err = os.Stat(filepath.Join(home, ".aws", "config"))
	return err == nil
}

// chainOf finds credentials where AWS's own tools look for them, when a request first needs them. The address that tells a machine its
// role is asked only if MachineRole says so.
func chainOf(o Options) (aws.CredentialsProvider, error) {
	c, err := awslogin.Login{Profile: o.Profile, MachineRole: o.MachineRole}.Config(o.Region)
	if err != nil {
		return nil, &credentialsError{fmt.Sprintf("s3: credentials: %v", err)}
	}
	return c.Credentials, nil
}

// withRole returns the credentials of o's role, which is assumed with those of from. Without a role it returns from.
func withRole(o Options, from aws.CredentialsProvider) (aws.CredentialsProvider, error) {
	if o.Role == "" {
		return from, nil
	}
	c, err := awslogin.Login{}.Config(o.Region) // for the endpoint of STS
	if err != nil {
		return nil, &credentialsError{fmt.Sprintf("s3: the role %s: %v", o.Role, err)}
	}
	c.Credentials = from
	return awslogin.Role{ARN: o.Role, SessionName: o.RoleSession, ExternalID: o.RoleExternalID, Duration: o.RoleDuration}.Assume(c), nil
}
