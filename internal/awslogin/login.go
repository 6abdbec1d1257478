package awslogin

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
)

const (
	// defaultSession names the session of a role. The SDK would make up a new name for each renewal, and MSK refuses a connection
	// whose principal changes.
	defaultSession = "weir"
	// renewBefore is how long before their expiry credentials are renewed. MSK refuses those that expire too soon.
	renewBefore = 5 * time.Minute
	// stsTimeout bounds a request for a role, with its retries.
	stsTimeout = 30 * time.Second
)

// Login says where credentials come from. The zero value follows the SDK's chain: environment, profile, web identity, container role.
type Login struct {
	AccessKey, SecretKey, SessionToken string
	// Profile names a profile, and ProfileFile replaces ~/.aws/credentials.
	Profile, ProfileFile string
	// MachineRole adds the role of the EC2 instance to the chain.
	MachineRole bool
	// Role is assumed with those credentials, if it has an ARN.
	Role Role
}

// String omits the secrets.
func (Login) String() string { return "AWS credentials" }

// GoString omits the secrets.
func (l Login) GoString() string { return l.String() }

// Role is an IAM role. Only ARN is required.
type Role struct {
	ARN, SessionName, ExternalID string
	// Duration is that of a session. The default is one hour.
	Duration time.Duration
	// WebIdentityFile has a token, which takes the place of credentials.
	WebIdentityFile string
	// Endpoint is the URL of STS.
	Endpoint string
}

// Config reads AWS's variables and files, and makes no request. An empty region is taken from those, and may stay empty.
func (l Login) Config(region string) (conf aws.Config, err error) {
	conf.Region = region
	if l.AccessKey == "" || region == "" || l.Role.ARN != "" {
		if conf, err = config.LoadDefaultConfig(context.Background(), l.options(region)...); err != nil {
			return conf, err
		}
	}
	if l.AccessKey != "" {
		conf.Credentials = credentials.NewStaticCredentialsProvider(l.AccessKey, l.SecretKey, l.SessionToken)
	}
	if l.Role.ARN != "" {
		conf.Credentials = l.Role.Assume(conf)
	}
	return conf, nil
}

func (l Login) options(region string) []func(*config.LoadOptions) error {
	machine := imds.ClientDisabled
	if l.MachineRole {
		machine = imds.ClientEnabled
	}
	all := []func(*config.LoadOptions) error{
		config.WithRegion(region), config.WithEC2IMDSClientEnableState(machine), config.WithSharedConfigProfile(l.Profile),
		config.WithCredentialsCacheOptions(renewEarly),
		config.WithAssumeRoleCredentialOptions(func(o *stscreds.AssumeRoleOptions) {
			o.RoleSessionName = cmp.Or(o.RoleSessionName, defaultSession)
		}),
		config.WithWebIdentityRoleCredentialOptions(func(o *stscreds.WebIdentityRoleOptions) {
			o.RoleSessionName = cmp.Or(o.RoleSessionName, defaultSession)
		}),
	}
	if l.ProfileFile != "" {
		all = append(all, config.WithSharedCredentialsFiles([]string{l.ProfileFile}))
	}
	return all
}

func renewEarly(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = renewBefore }

// Assume returns a provider that assumes the role with the credentials of conf, and again before each session expires.
func (r Role) Assume(conf aws.Config) aws.CredentialsProvider {
	service := sts.NewFromConfig(conf, func(o *sts.Options) {
		o.Region = cmp.Or(o.Region, "aws-global")
		if r.Endpoint != "" {
			o.BaseEndpoint = &r.Endpoint
		}
	})
	name, duration := cmp.Or(r.SessionName, defaultSession), cmp.Or(r.Duration, time.Hour)
	var provider aws.CredentialsProvider
	if r.WebIdentityFile != "" {
		provider = stscreds.NewWebIdentityRoleProvider(service, r.ARN, stscreds.IdentityTokenFile(r.WebIdentityFile),
			func(o *stscreds.WebIdentityRoleOptions) { o.RoleSessionName, o.Duration = name, duration })
	} else {
		provider = stscreds.NewAssumeRoleProvider(service, r.ARN, func(o *stscreds.AssumeRoleOptions) {
			o.RoleSessionName, o.Duration = name, duration
			if r.ExternalID != "" {
				o.ExternalID = &r.ExternalID
			}
		})
	}
	// The cache ignores its callers' deadlines, so a request without an answer would block all later ones.
	return aws.NewCredentialsCache(aws.CredentialsProviderFunc(func(ctx context.Context) (aws.Credentials, error) {
		ctx, cancel := context.WithTimeout(ctx, stsTimeout)
		defer cancel()
		return provider.Retrieve(ctx)
	}), renewEarly)
}

// Provider is the provider of Config, but reads nothing until it is used. Keys from a profile's file are read again for each call,
// since somebody may rotate them. Some providers of the SDK report the real expiry, so this cache renews early too.
func (l Login) Provider(region string) aws.CredentialsProvider {
	return aws.NewCredentialsCache(aws.CredentialsProviderFunc(func(ctx context.Context) (aws.Credentials, error) {
		conf, err := l.Config(region)
		if err != nil {
			return aws.Credentials{}, err
		}
		ctx, cancel := context.WithTimeout(ctx, stsTimeout)
		defer cancel()
		key, err := conf.Credentials.Retrieve(ctx)
		key.CanExpire = key.CanExpire || strings.HasPrefix(key.Source, "SharedConfigCredentials")
		return key, err
	}), renewEarly)
}
