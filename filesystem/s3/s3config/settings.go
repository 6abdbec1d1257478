package s3config

import (
	"time"

	"github.com/weirstream/weir/filesystem"
)

// Scheme is the name of the URL scheme, and of its entry in filesystem.Settings.
const Scheme = "s3"

// Bounds of Options.
const (
	MinPartSize  = 5 << 20   // bytes; S3 refuses smaller parts
	MaxPartSize  = 512 << 20 // bytes, held in memory
	MaxReadAhead = 64 << 20  // bytes, held in memory by each open file

	minTimeout, maxTimeout = int64(10 * time.Millisecond), int64(24 * time.Hour)
)

// Defaults returns the options of a node that has no s3.* settings.
func Defaults() Options {
	return Options{
		PartSize: DefaultPartSize, ReadAhead: DefaultReadAhead, RequestTimeout: DefaultRequestTimeout, RetryTimeout: DefaultRetryTimeout,
	}
}

// Settings declares the node's s3.* settings, which write to o.
func Settings(o *Options) []filesystem.Setting {
	return []filesystem.Setting{
		{Key: "s3.endpoint", Description: "URL of the S3-compatible server.", Value: &o.Endpoint, Text: filesystem.ServerURL,
			Default: "AWS_ENDPOINT_URL_S3, else Amazon's for the region"},
		{Key: "s3.endpoint.region", Description: "Region of the S3 endpoint.", Value: &o.Region,
			Default: "AWS_REGION or ~/.aws/config, else us-east-1"},
		{Key: "s3.path.style.access", Value: &o.PathStyle,
			Description: "Puts the bucket in the request path instead of the host name. Most servers other than Amazon's need this."},
		{Key: "s3.credentials.file", Value: &o.CredentialsFile, Text: filesystem.SecretFile,
			Description: "Credentials file in the format of ~/.aws/credentials. It is reloaded when it changes.",
			Default:     "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, else AWS_SHARED_CREDENTIALS_FILE, else ~/.aws/credentials"},
		{Key: "s3.credentials.profile", Description: "Profile to use from the credentials file.", Value: &o.Profile,
			Default: "AWS_PROFILE, else default"},
		{Key: "s3.credentials.machine-role", Value: &o.MachineRole,
			Description: "Gets credentials from the machine's instance metadata service if no others are configured."},
		{Key: "s3.assumed.role.arn", Description: "An IAM role to assume with those credentials.", Value: &o.Role, Default: "none"},
		{Key: "s3.assumed.role.session.name", Description: "Name of the role's sessions.", Value: &o.RoleSession, Default: "weir"},
		{Key: "s3.assumed.role.external.id", Description: "External ID that the role demands.", Value: &o.RoleExternalID, Default: "none"},
		{Key: "s3.tls.ca-file", Description: "PEM certificates of CAs to trust in addition to the system's.", Value: &o.CAFile,
			Text: filesystem.FilePath, Default: "none"},
		{Key: "s3.part-size", Description: "Part size of multipart uploads. Larger files are uploaded in parts.", Value: &o.PartSize,
			Min: MinPartSize, Max: MaxPartSize},
		{Key: "s3.read-ahead", Description: "Minimum number of bytes that a read fetches.", Value: &o.ReadAhead, Min: 1, Max: MaxReadAhead},
		{Key: "s3.request-timeout", Description: "Timeout of one request, including its response.", Value: &o.RequestTimeout,
			Min: minTimeout, Max: maxTimeout},
		{Key: "s3.retry-timeout", Description: "Timeout of a request, including all retries.", Value: &o.RetryTimeout,
			Min: minTimeout, Max: maxTimeout, AtLeast: "s3.request-timeout"},
	}
}
