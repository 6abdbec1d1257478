// Package s3 is the filesystem.FS of S3-compatible object storage. It owns the AWS SDK.
//
// Read in this order: options.go (the settings and the URL), credentials.go, shared.go (the buckets of sources and sinks); bucket.go
// and list.go, writer.go (an object going up, in parts if it is large), staged.go (uploads that a commit completes), file.go (an object
// coming down), copy.go, cleanup.go (what crashes leave); request.go (a request with its tries) and errors.go (what a failure means).
//
// Nobody runs it: it has no goroutine of its own. Whoever calls a method carries out its requests, one after the other, and
// waits at most Options.RetryTimeout for each. Close makes all calls end.
//
// What it asks of the server: GetObject with ranges, PutObject with If-None-Match, ListObjectsV2, DeleteObject and
// DeleteObjects, CopyObject, multipart uploads with ListMultipartUploads; reads that follow a write see it. It asks for no versions: a
// bucket that has versioning keeps what is deleted here. A lifecycle rule that aborts multipart uploads is advised. It
// must wait longer than a job may be down: a file sink completes its uploads when the job comes back.
//
// One writer holds at most Options.PartSize bytes, and one open file Options.ReadAhead.
//
//	I1  A blob becomes visible by one request, whole: a put, or the completion of a multipart upload.
//	I2  A request is repeated only if repeating makes no difference. Those that would see their own earlier try (a put with
//	    If-None-Match, a completion) carry a token that no other call has, and look for it when a try's answer was lost.
//	I3  No error and no log has a secret in it.
package s3
