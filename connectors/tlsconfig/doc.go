// Package tlsconfig converts the ssl.* properties of Java clients to a TLS configuration, for all connectors. It reads
// trust stores and key stores in PEM, JKS and PKCS #12 format.
//
// Files are read on the caller's goroutine. All of the package is in tlsconfig.go.
package tlsconfig
