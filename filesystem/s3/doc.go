// Package s3 implements filesystem.FS for S3-compatible object storage. It owns the dependency on the AWS SDK.
//
// A [Bucket] turns each call into requests, which package objects retries. An open file reads ranges of its object. A
// writer uploads a small file in one request, and a large one in parts. A file sink leaves its upload incomplete, and
// thus invisible, until the commit completes it.
//
// # Server requirements
//
// The server must support GetObject with ranges, PutObject with If-None-Match, ListObjectsV2, DeleteObject,
// DeleteObjects, CopyObject, and multipart uploads with ListMultipartUploads. It must provide read-after-write
// consistency. The package does not use object versions, so a versioned bucket retains what is deleted.
//
// A lifecycle rule that aborts old multipart uploads is recommended. It must wait longer than a job may be down,
// because a file sink completes its uploads when the job resumes.
//
// # Resources
//
// The package starts no goroutines. A call sends its requests one after another, and waits at most Options.RetryTimeout
// for each. Close interrupts all calls. A writer buffers at most Options.PartSize bytes, and an open file
// Options.ReadAhead.
//
// # Reading the source
//
// Reading order: options.go (settings and URL), credentials.go, shared.go (the buckets of sources and sinks),
// bucket.go, request.go (the settings for package objects, which retries, reads ahead and pages through listings),
// source.go (its requests), read.go, ranges.go (reads of an open file), writer.go (uploads, multipart if large),
// staged.go (uploads that a commit completes), copy.go, cleanup.go (leftovers of crashes), errors.go (classifying failures).
// Invariants:
//
//	I1  An object becomes visible atomically, in one request: a put, or the completion of a multipart upload.
//	I2  A request is retried only if that is idempotent. Requests that would see their own earlier attempt (a put
//	    with If-None-Match, a completion) carry a unique token, and look for it when a response was lost.
//	I3  Errors and logs never contain a secret.
package s3
