// Package tlsfiles sets up mutual TLS from three PEM files: a certificate, its key, and the CA certificates. It reloads
// them when they change. New connections use the new files, and existing connections continue.
//
// # Verification
//
// Both ends verify each other. A peer's certificate is accepted if:
//
//   - a CA in the CA file has signed it;
//   - it is currently valid, and allows the key usage in question;
//   - its DNS names include the cluster's name (weir.tls.name, "weir" by default).
//
// For example:
//
//	openssl req -new … -addext subjectAltName=DNS:weir -addext extendedKeyUsage=serverAuth,clientAuth
//
// Host names are not checked, so certificates need not be reissued when an address changes. A company-wide CA admits
// only those certificates to which it has given the cluster's name. Additional names are harmless; a certificate for
// browsers also needs the host's name. Revocation lists are not supported: replace the CA file instead.
//
// # Reading the source
//
// Reading order: files.go (Files, and reloading), load.go (loading and validating the files), verify.go (verifying
// peers). The files are checked during a handshake, on its goroutine, at most once a second. Invariants:
//
//	I1  Only TLS 1.3 is used, without session resumption, so every connection is verified against the current files.
//	I2  The three files are replaced together, and only if they are consistent. Otherwise the old ones stay in use,
//	    and the problem is reported once.
//	I3  Neither the key nor any other content of its file is ever printed.
package tlsfiles
