package kinesis

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	api "github.com/aws/aws-sdk-go-v2/service/kinesis"
	"github.com/aws/smithy-go"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/internal/awslogin"
	"github.com/weirstream/weir/internal/confine"
)

// DefaultGiveUp is the default of Stream.GiveUp.
const DefaultGiveUp = 2 * time.Minute

const requestTimeout = 30 * time.Second

// Stream identifies a data stream and describes how to connect to it.
type Stream struct {
	// Name is the stream's name or its ARN. A stream of another account needs the ARN.
	Name string
	// Region defaults to that of the ARN, or else to AWS_REGION or the profile's.
	Region string
	// Endpoint is the URL of a VPC endpoint or of a compatible server. The default is the region's.
	Endpoint    string
	Credentials Credentials
	// TLS replaces the default settings, for example to trust a private CA.
	TLS *tls.Config
	// GiveUp is how long Kinesis may be unreachable, or throttle without any progress, before the job fails; 0 means
	// DefaultGiveUp.
	GiveUp time.Duration
}

// Credentials are AWS credentials. The zero value follows the SDK's chain: environment, profile, web identity, container role.
type Credentials struct {
	AccessKey, SecretKey, SessionToken string
	// Profile names a profile, and ProfileFile replaces ~/.aws/credentials.
	Profile, ProfileFile string
	// MachineRole adds the EC2 instance's role to the chain. Without it the instance metadata service is never asked.
	MachineRole bool
	// Role is an ARN to assume: with WebIdentityFile if that is set, or else with the credentials above.
	Role, SessionName, ExternalID, WebIdentityFile, STSEndpoint string
}

// String omits the secrets.
func (c Credentials) String() string { return "AWS credentials" }

// GoString omits the secrets.
func (c Credentials) GoString() string { return c.String() }

var validName = regexp.MustCompile(`^[a-zA-Z0-9_.-]{1,128}$`)

// address returns the stream's bare name, its ARN if that was given, and the ARN's region.
func (s *Stream) address() (name string, id *string, region string) {
	a, err := arn.Parse(s.Name)
	if name, ok := strings.CutPrefix(a.Resource, "stream/"); err == nil && ok && a.Service == "kinesis" {
		return name, &s.Name, a.Region
	}
	return s.Name, nil, ""
}

func (s *Stream) check() error {
	name, _, region := s.address()
	u, err := url.Parse(s.Endpoint)
	switch c := s.Credentials; {
	case !validName.MatchString(name):
		return fmt.Errorf("kinesis: %q is neither the name of a stream nor arn:aws:kinesis:REGION:ACCOUNT:stream/NAME", s.Name)
	case region != "" && s.Region != "" && region != s.Region:
		return fmt.Errorf("kinesis: the region is %s, but the stream's ARN is in %s", s.Region, region)
	case s.Endpoint != "" && (err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https"):
		return errors.New("kinesis: write the endpoint as https://HOST[:PORT]")
	case (c.AccessKey == "") != (c.SecretKey == ""):
		return errors.New("kinesis: an access key and a secret key are needed together")
	case c.Role == "" && c.SessionName+c.ExternalID+c.WebIdentityFile+c.STSEndpoint != "":
		return errors.New("kinesis: a session name, external ID, web identity file or STS endpoint needs the ARN of a role")
	case s.GiveUp < 0:
		return errors.New("kinesis: GiveUp is negative")
	case c.WebIdentityFile != os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE"): // every job may use the node's own
		return confine.Check(c.WebIdentityFile, c.ProfileFile)
	}
	return confine.Check(s.Credentials.ProfileFile)
}

// operation is a method of the SDK's client.
type operation[In, Out any] func(context.Context, *In, ...func(*api.Options)) (*Out, error)

// client is a connection to one stream. It does not retry: its callers do.
type client struct {
	// With the SDK's client as a field, the linker would keep all its operations in the binary.
	ListShards            operation[api.ListShardsInput, api.ListShardsOutput]
	GetShardIterator      operation[api.GetShardIteratorInput, api.GetShardIteratorOutput]
	GetRecords            operation[api.GetRecordsInput, api.GetRecordsOutput]
	DescribeStreamSummary operation[api.DescribeStreamSummaryInput, api.DescribeStreamSummaryOutput]
	PutRecords            operation[api.PutRecordsInput, api.PutRecordsOutput]

	name      string
	arn       *string
	giveUp    time.Duration
	emulated  bool // the endpoint is not Amazon's
	transport *http.Transport

	// skew is how many milliseconds the server's clock is at least ahead of this machine's; 0 while they agree.
	skew atomic.Int64
	// mu guards ranges, which has the shards of the last listing that rangeOf has made.
	mu     sync.Mutex
	ranges map[string]*hashRange
}

// connect makes no request.
func (s *Stream) connect() (*client, error) {
	c := &client{giveUp: cmp.Or(s.GiveUp, DefaultGiveUp), transport: awshttp.NewBuildableClient().GetTransport()}
	var region string
	c.name, c.arn, region = s.address()
	c.emulated = s.Endpoint != "" && !strings.Contains(s.Endpoint, ".amazonaws.com") && !strings.Contains(s.Endpoint, ".api.aws")
	if c.transport.MaxIdleConnsPerHost = c.transport.MaxIdleConns; s.TLS != nil {
		c.transport.TLSClientConfig = s.TLS.Clone()
	}
	conf, err := s.Credentials.load(cmp.Or(s.Region, region))
	if err != nil {
		return nil, connectors.Permanent(fmt.Errorf("kinesis: %w", err))
	}
	sdk := api.NewFromConfig(conf, func(o *api.Options) {
		o.HTTPClient, o.Retryer, o.Logger = &http.Client{Transport: c.transport, Timeout: requestTimeout}, aws.NopRetryer{}, nil
		if s.Endpoint != "" {
			o.BaseEndpoint = &s.Endpoint
		}
	})
	c.ListShards, c.GetShardIterator, c.GetRecords = sdk.ListShards, sdk.GetShardIterator, sdk.GetRecords
	c.DescribeStreamSummary, c.PutRecords = sdk.DescribeStreamSummary, sdk.PutRecords
	return c, nil
}

func (c *client) close() { c.transport.CloseIdleConnections() }

func (c Credentials) load(region string) (aws.Config, error) {
	conf, err := awslogin.Login{
		AccessKey: c.AccessKey, SecretKey: c.SecretKey, SessionToken: c.SessionToken,
		Profile: c.Profile, ProfileFile: c.ProfileFile, MachineRole: c.MachineRole,
		Role: awslogin.Role{
			ARN: c.Role, SessionName: c.SessionName, ExternalID: c.ExternalID, WebIdentityFile: c.WebIdentityFile, Endpoint: c.STSEndpoint,
		},
	}.Config(region)
	if err == nil && conf.Region == "" {
		err = errors.New("no region: set it, set AWS_REGION, or name the stream by its ARN")
	}
	return conf, err
}

// code is the name of the service's error; "" for another error.
func code(err error) string {
	var e smithy.APIError
	if errors.As(err, &e) {
		return e.ErrorCode()
	}
	return ""
}

// hopeless reports whether retrying cannot change an error code.
func hopeless(code string) bool {
	switch strings.TrimSuffix(code, "Exception") {
	case "ResourceNotFound", "InvalidArgument", "Validation", "AccessDenied", "UnrecognizedClient", "InvalidSignature",
		"InvalidClientTokenId", "IncompleteSignature", "MissingAuthenticationToken", "SignatureDoesNotMatch",
		"KMSAccessDenied", "KMSDisabled", "KMSInvalidState", "KMSNotFound", "KMSOptInRequired":
		return true
	}
	return false
}

// failure names the stream, and marks what is permanent. It is nil for nil.
func (c *client) failure(err error) error {
	switch {
	case err == nil:
		return nil
	case strings.Contains(err.Error(), "EC2 IMDS") && strings.Contains(err.Error(), "disabled"):
		return connectors.Permanent(errors.New("kinesis: no AWS credentials were found: give keys, or to use the role of an EC2 instance " +
			"set Credentials.MachineRole ('aws.credentials.machine-role' = 'true' in SQL)"))
	case hopeless(code(err)), errors.As(err, new(*tls.CertificateVerificationError)):
		return connectors.Permanent(fmt.Errorf("kinesis: stream %s: %w", c.name, err))
	}
	return fmt.Errorf("kinesis: stream %s: %w", c.name, err)
}
