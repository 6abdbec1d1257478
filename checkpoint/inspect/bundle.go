//go:build !weir_lean

package inspect

import _ "github.com/weirstream/weir/state/disk/pebbledb" // registers the state backend pebble, and the reader of its checkpoints
