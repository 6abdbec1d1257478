//go:build !weir_lean

package cli

import _ "github.com/weirstream/weir/connectors/builtin" // the built-in connectors, for the SQL of commands and nodes
