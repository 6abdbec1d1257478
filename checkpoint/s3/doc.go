// Package s3 keeps checkpoints in S3-compatible object storage. Store is a checkpoint.Store for a bucket, or for a
// prefix in one. It is a checkpoint.FSStore on top of package filesystem/s3, and all of it is in store.go.
//
//	store, err := s3.New(s3.Options{URL: "s3://bucket/checkpoints", Endpoint: "https://minio:9000", PathStyle: true})
//	err = store.Check() // once at startup: reports problems with the endpoint, bucket, credentials or server
//
// Requests run on the caller's goroutine, and Close interrupts all calls. The multipart uploads of a node that dies
// remain until their checkpoint is deleted.
package s3
