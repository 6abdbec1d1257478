package database

import (
	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/capture/mysqltype"
)

// These types are shared with the readers of each database. Their definitions document the fields.
type (
	// TableName is a table with its schema, or in MySQL its database.
	TableName = capture.TableName
	// TablePattern selects tables by regular expressions.
	TablePattern = capture.TablePattern
	// BinlogStart is a position in the binary log: a set of GTIDs, a file and an offset, or a time.
	BinlogStart = capture.BinlogStart
	// PublishMode says whether Capture may create and alter the publication of PostgreSQL.
	PublishMode = capture.PublishMode
	// SnapshotConfig says how the existing rows are read.
	SnapshotConfig = capture.SnapshotConfig
	// BatchBuilder converts the rows of a snapshot on their reader's goroutine.
	BatchBuilder = capture.BatchBuilder
	// Recopy asks Capture for a new snapshot of a table.
	Recopy = capture.Recopy

	// Event is a record of Capture: a row, or a change of a table.
	Event = capture.Event
	// EventKind says what an Event reports.
	EventKind = capture.EventKind
	// TableSchema describes a table at one point of a stream of events.
	TableSchema = capture.TableSchema
	// ColumnSchema describes a column of a captured table.
	ColumnSchema = capture.ColumnSchema
	// Origin says where the log has a change.
	Origin = capture.Origin
	// Encoding says how the text of a value of MySQL represents bytes.
	Encoding = mysqltype.Encoding

	// CapturePlan is the result of DescribeCapture.
	CapturePlan = capture.CapturePlan
	// SlotInUseError is the problem of a CapturePlan whose replication slot has a reader.
	SlotInUseError = capture.SlotInUseError
)

// The kinds of events.
const (
	EventSchema      = capture.EventSchema // a table is new, or has another name, other columns or another key
	EventRead        = capture.EventRead   // a row of a snapshot
	EventInsert      = capture.EventInsert
	EventUpdate      = capture.EventUpdate
	EventDelete      = capture.EventDelete
	EventTruncate    = capture.EventTruncate
	EventReload      = capture.EventReload // a new snapshot replaces the table's rows
	EventDrop        = capture.EventDrop   // the table was dropped, or is no longer selected
	EventSnapshotEnd = capture.EventSnapshotEnd
	EventConsistent  = capture.EventConsistent // all snapshots are read, and the log has caught up with them
)

// The values of CaptureConfig.Publish.
const (
	PublishOwn    = capture.PublishOwn    // creates a missing publication, and adds tables to it only if it has the slot's name
	PublishNever  = capture.PublishNever  // uses the publication as it is
	PublishAlways = capture.PublishAlways // creates a missing publication, and adds tables to it whatever its name is
)
