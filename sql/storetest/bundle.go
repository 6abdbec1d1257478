//go:build !weir_lean

package storetest

import (
	// The connectors and formats that talk to no server. A test imports its own connector, and so links no other client library.
	_ "github.com/weirstream/weir/connectors/blackhole/table"
	_ "github.com/weirstream/weir/connectors/files/table"
	_ "github.com/weirstream/weir/connectors/format/avro/table"
	_ "github.com/weirstream/weir/connectors/format/parquet/table"
	_ "github.com/weirstream/weir/connectors/format/table"
	_ "github.com/weirstream/weir/connectors/generator/table"
	_ "github.com/weirstream/weir/connectors/print/table"
)
