// Package awslogin finds AWS credentials with the official SDK, assumes roles, and signs HTTP requests.
//
// Read login.go, then signer.go. Providers and signers are safe for concurrent use. The instance metadata service is asked only
// if a Login says so.
package awslogin
