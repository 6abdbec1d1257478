// Package builtin links the SQL connectors, formats and file systems that come with Weir. Each registers itself when it
// is imported, so the package is only the list in bundle.go, and exports nothing.
//
// Packages sql and node/cli import it, unless the build tag weir_lean is set.
package builtin
