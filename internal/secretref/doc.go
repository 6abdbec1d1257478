// Package secretref resolves references to secrets: ${env:NAME}, ${file:/PATH} and ${vault:PATH#FIELD}.
//
// resolve.go looks up one reference, and option.go replaces those in a SQL option. The callers decide who may use a secret.
// All functions are safe for concurrent use.
//
//	I1  A reference yields a value that is not empty, or an error. No error contains a value.
//	I2  Package secret removes every resolved value from logs and errors.
package secretref
