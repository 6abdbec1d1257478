// Package nearest finds the name closest to a misspelled one, for messages such as "did you mean parallelism?".
package nearest
