// Package awstest stands in for AWS in tests. sts.go is a fake of its Security Token Service, and botocore.go checks signatures
// with AWS's own library for Python.
package awstest
