// Package jsontext implements JSON as SQL's functions see it: input is read up to the end of its first value, numbers
// keep their original spelling, object keys are written in order, and paths look like lax $.a[0].
package jsontext
