// Package testserver starts Iceberg's catalogs for tests. It runs on the test's goroutine.
package testserver
