// Package formats lists the formats in which Weir stores data. No other package imports it.
//
// Each entry of the list names a fixture, which is a committed example of the format, and the test that reads that fixture. The tests of
// this package connect the list with three things:
//
//   - The source. Each versioned name in it, such as "group2", and each numbered version, such as checkpoint.FormatVersion, must be in
//     the list, and the reverse. A format that has neither, such as a new field in JSON, is not noticed: add its entry yourself.
//   - The fixtures. Each fixture and its test must exist, and the fixture must contain the marker of its format.
//   - The manual. "make docs" writes docs/reference/formats.md from the list.
//
// To add a format, write a test that reads a fixture with package internal/testing/fixture and checks its content, and add an entry.
//
// Read format.go for the fields of an entry, list.go for the entries, and reference.go for the page.
package formats
