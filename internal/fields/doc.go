// Package fields writes and reads the small binary records in state files: numbers as uvarints, and length-prefixed
// bytes.
package fields
