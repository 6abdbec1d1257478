package capture

import (
	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/connectors/internal/capture/mysqltype"
)

// Jobs and savepoints know these types by the names under which they were released.
func init() {
	const released = "github.com/weirstream/weir/connectors/database."
	codec.FixName[TableName](released + "TableName")
	codec.FixName[TablePattern](released + "TablePattern")
	codec.FixName[BinlogStart](released + "BinlogStart")
	codec.FixName[SnapshotConfig](released + "SnapshotConfig")
	codec.FixName[BatchBuilder](released + "BatchBuilder")
	codec.FixName[Recopy](released + "Recopy")
	codec.FixName[Event](released + "Event")
	codec.FixName[EventKind](released + "EventKind")
	codec.FixName[TableSchema](released + "TableSchema")
	codec.FixName[ColumnSchema](released + "ColumnSchema")
	codec.FixName[CapturePlan](released + "CapturePlan")
	codec.FixName[mysqltype.Encoding](released + "Encoding")
}
