// Package s3config holds the options of package s3 without its client, so that a node's settings do not link the AWS
// SDK. Read options.go, then settings.go.
package s3config
