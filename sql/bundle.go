//go:build !weir_lean

package sql

import _ "github.com/weirstream/weir/connectors/builtin" // a program that uses SQL has the built-in connectors
