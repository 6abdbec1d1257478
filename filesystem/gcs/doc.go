// Package gcs registers gs://bucket/path, for files, checkpoints and savepoints in Google Cloud Storage. Import it for that effect.
//
// Credentials are Google's Application Default Credentials, unless [Configure] gives others. The package uses the JSON API directly,
// because Google's client library is too large for the binary.
//
// A staged file is a hidden object, which is published by composing it into its name if that is absent.
//
// Reading order: gcs.go, bucket.go, upload.go.
package gcs
