// Package orderedjson parses JSON and keeps the order of members, which becomes the order of columns.
//
// Read parse.go. It is for schemas and samples, not for the path of records.
package orderedjson
