// Package plugins implements the table behind each public registry: connectors, formats, catalogs and URL schemes. All
// of it is in set.go.
//
// Packages add entries in their init functions; any goroutine may read them.
package plugins
