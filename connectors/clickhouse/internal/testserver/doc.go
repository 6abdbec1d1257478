// Package testserver starts ClickHouse for tests: the current engine behind a stand-in for its HTTP interface, or Debian's old server.
package testserver
