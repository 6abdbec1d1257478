package s3config

import "time"

// Defaults of Options.
const (
	DefaultRegion         = "us-east-1"
	DefaultPartSize       = 8 << 20          // bytes; large enough for few requests, small enough for many writers
	DefaultReadAhead      = 1 << 20          // bytes
	DefaultRequestTimeout = 20 * time.Second // a part of 8 MiB at 420 kB/s
	DefaultRetryTimeout   = time.Minute
)

// Options say where the bucket is and how to reach it. The keys in configuration files are beside the fields; those that
// Flink has are Flink's.
type Options struct {
	// URL is s3://bucket or s3://bucket/prefix. (execution.checkpointing.dir)
	URL string
	// Endpoint is the URL of an S3-compatible server, with scheme; empty: AWS_ENDPOINT_URL_S3 or AWS_ENDPOINT_URL from the
	// environment, else Amazon's for the region. (s3.endpoint)
	Endpoint string
	// Region; empty: AWS_REGION or AWS_DEFAULT_REGION, else that of AWS's config file, else us-east-1.
	// (s3.endpoint.region)
	Region string
	// PathStyle puts the bucket into the path of requests, not into the host name. Most servers but Amazon's want that.
	// (s3.path.style.access)
	PathStyle bool
	// AccessKey and SecretKey, and SessionToken for temporary ones; empty: those of CredentialsFile, else of
	// AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN, else of AWS_SHARED_CREDENTIALS_FILE, else of
	// ~/.aws/credentials, else where AWS's tools look: the role of a pod, a web identity, the profiles of ~/.aws/config.
	// (s3.access-key, s3.secret-key, s3.session-token)
	AccessKey, SecretKey, SessionToken string
	// CredentialsFile is a file in the format of ~/.aws/credentials, read again when it changes. (s3.credentials.file)
	CredentialsFile string
	// Profile is the section of it; empty: AWS_PROFILE, else "default". (s3.credentials.profile)
	Profile string
	// MachineRole asks the machine's metadata service for its role, where nothing else has credentials. (s3.credentials.machine-role)
	MachineRole bool
	// Role is the ARN of a role that is assumed with those credentials. RoleSession names its sessions, and RoleDuration is their
	// length; 0: 1 h. (s3.assumed.role.arn, s3.assumed.role.session.name, s3.assumed.role.external.id)
	Role, RoleSession, RoleExternalID string
	RoleDuration                      time.Duration
	// CAFile holds certificates, in PEM, to trust besides the system's. Certificates are always verified. (s3.tls.ca-file)
	CAFile string
	// PartSize in bytes: larger blobs are uploaded in parts of this size, at most 10,000 of them; 0: 8 MiB. (s3.part-size)
	PartSize int
	// ReadAhead in bytes: smaller reads read as much; 0: 1 MiB. (s3.read-ahead)
	ReadAhead int
	// RequestTimeout bounds one request with its answer; 0: 20 s. (s3.request-timeout)
	RequestTimeout time.Duration
	// RetryTimeout bounds a request with all its tries and the pauses between; 0: 1 min. (s3.retry-timeout)
	RetryTimeout time.Duration
}
