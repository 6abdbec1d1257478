// Package fields writes and reads the small binary records in state files: numbers as uvarints, and bytes behind their length.
package fields
