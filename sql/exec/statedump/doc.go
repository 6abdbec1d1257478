// Package statedump prints the stored state of SQL operators as JSON, without their query.
//
// Each snapshot has an exec.Description with the names and types of the columns. decode.go reads it, and asks the packages of
// operators for the one that knows the section's format. An entry of GROUP BY k is printed as:
//
//	{"key":{"k":"a"},"value":{"SUM(v)":7,"rows":2}}
package statedump
