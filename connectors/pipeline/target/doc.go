// Package target has what the sinks of pipelines share.
//
// kind.go says what a target is, and tls.go reads the keys of TLS.
package target
