// Package version reports the release and revision of this binary, as recorded by the go command.
package version
