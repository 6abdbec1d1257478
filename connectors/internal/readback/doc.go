// Package readback describes how a writer reads what its topics have got.
package readback
