// Package sqlcases runs users' tests of SQL scripts, for the command "weir sql test". The command's help describes the
// files of a case.
//
// case.go finds the cases and runs each in a local session at parallelism 1. mock.go replaces a script's connectors by
// input files. compare.go compares rows as JSON values, and prints their differences. The tests are those of the
// command, in node/cli.
package sqlcases
