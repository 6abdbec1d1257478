// Package casemap converts characters to upper and lower case as Unicode 15 does, whichever version Go has.
//
// Converted text can be a key in a job's state. If a new release converted it differently, a retraction would miss its row.
package casemap
