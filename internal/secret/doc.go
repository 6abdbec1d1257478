// Package secret redacts passwords from output.
//
// It prevents a secret from accidentally appearing on a screen or in a file. It is not access control: anyone who may
// start jobs can write one that prints a secret.
//
// find.go recognizes secrets by their keys, in parameters, URLs and SQL options. declared.go has the keys that
// connectors declare as secret. known.go remembers the secrets of this process's jobs, and removes them from errors and
// other free text; log.go does the same for a log. bearer.go compares bearer tokens, and reference.go finds references
// to secrets. All functions are safe for concurrent use.
package secret
