package capture

import (
	"github.com/weirstream/weir/flow"
	columnar "github.com/weirstream/weir/sql/column"
)

// Origin says where the log has a change. A change that is emitted again from the same server has the same Origin.
type Origin struct {
	// Position is the LSN of the change in PostgreSQL, and the offset of its transaction in File in MySQL. In MongoDB it is the cluster
	// time, with the seconds in the upper half.
	Position uint64
	// Transaction is equal for the changes of one transaction. It is empty for a change of MongoDB outside of one.
	Transaction string
	// Number is the ID of PostgreSQL's transaction, or the txnNumber of MongoDB's, whose Session is the lsid as Extended JSON.
	Number  int64
	Session string

	// These are for MySQL. Row counts the transaction's earlier changes of the table. GTID is empty if the transaction has none.
	File     string
	Row      int
	ServerID uint32
	GTID     string
}

func KeyNames(s *TableSchema) (names []string) {
	for _, at := range s.Key {
		names = append(names, s.Columns[at].Name)
	}
	return names
}

// TableSchema describes a table at one point of a stream of events. It is never modified.
type TableSchema struct {
	TableName
	// ID stays the same when the table is renamed. A table that is dropped and created again has another.
	ID      uint64         `json:"ID"`
	Columns []ColumnSchema `json:"Columns"`
	// Key has the indexes in Columns of the primary key, or of the unique index that stands in for it, in the key's order.
	// It is empty for a table without a key, which may have equal rows.
	Key     []int  `json:"Key,omitempty"`
	Comment string `json:"Comment,omitempty"`
}

// ColumnSchema describes a column of a captured table.
type ColumnSchema struct {
	// ID stays the same when the column is renamed or gets another type. It is never used for another column of the table.
	ID   int    `json:"ID"`
	Name string `json:"Name"`
	// Type is as in ColumnInfo: "numeric(8,2)", "timestamp(3) with time zone", "integer[]", "int(10) unsigned". A
	// domain has its base type.
	Type string `json:"Type"`
	// NotNull is as of the catalog, which may be ahead of the log. Outside of the key, older rows may still have NULL.
	NotNull bool `json:"NotNull,omitempty"`
	// Default is the expression of the column's default in the server's SQL, or empty.
	Default string `json:"Default,omitempty"`
	// Initial is for a column that was added while its table was captured. It is the value that the column has in the
	// rows emitted before then, in the form of Event.Values.
	Initial *string `json:"Initial,omitempty"`
	Comment string  `json:"Comment,omitempty"`
}

// EventKind says what an Event reports. Later releases may add kinds, which a consumer may ignore.
type EventKind uint8

const (
	// EventSchema precedes the first row of a table, and the first row after a change of its name, columns or key.
	// Event.Previous is nil for a new table. After a restore each table is announced again, with Previous equal to Table.
	EventSchema EventKind = 1
	// EventRead is a row of a snapshot.
	EventRead EventKind = 2
	// EventInsert is a new row.
	EventInsert EventKind = 3
	// EventUpdate replaces a row. If its key has changed, Event.Before has the old one.
	EventUpdate EventKind = 4
	// EventDelete removes the row Event.Before.
	EventDelete EventKind = 5
	// EventTruncate removes all rows of the table.
	EventTruncate EventKind = 6
	// EventReload voids all rows of the table, because a new snapshot follows. It reports a change whose rows the log does
	// not list, such as a rewritten column, another key, or a dropped partition. It precedes that change's EventSchema.
	EventReload EventKind = 7
	// EventDrop says that the table was dropped, or is no longer selected; see Event.Gone. It is the table's last event.
	EventDrop EventKind = 8
	// EventSnapshotEnd follows the last EventRead of a snapshot of the table.
	EventSnapshotEnd EventKind = 9
	// EventConsistent says that all snapshots are read, and that the log is replayed up to their end. From here to the next
	// new table or EventReload, each checkpoint has the tables as they were after one transaction. It has no Table.
	EventConsistent EventKind = 10
)

// Event is a row, or a change of a table.
//
// The rows of a table with a key are applied by that key. Before EventConsistent, changes that a snapshot has already
// seen are replayed, so an update or a delete may find no row. In a table without a key, each event is applied once:
// an update or a delete removes one row that equals Before.
type Event struct {
	Kind EventKind
	// Table is the schema that the rows have. All events between two EventSchema of a table share one pointer.
	Table *TableSchema
	// Previous is the schema that an EventSchema replaces. Compare their columns by ID.
	Previous *TableSchema
	// Values is the new row, with a value for each column in the form of Change.Values. It is always complete.
	Values []*string
	// Batch replaces Values in an EventRead of several rows, which a BatchBuilder has converted.
	Batch *columnar.Batch
	// Before is the old row of a delete, and of an update that changes the key. Only its key is certain to be set, except
	// in a table without a key. Other updates have it if the server logs whole rows (MySQL; REPLICA IDENTITY FULL).
	Before []*string
	// Whole says that Before has every column, so that nil in it is NULL.
	Whole bool
	// Replaces says that a row with the key of Values may have been emitted before. If it is false, the key is new.
	Replaces bool
	// Repeats is only set with CaptureConfig.Log, for a snapshot that was not requested and whose rows the consumer already has, perhaps
	// with older values. Its EventReload voids nothing, and its EventReads add no row. A table without a key gets only the EventReload.
	Repeats bool `weiradded:"0.6"`
	// Gone is set in an EventDrop if it is certain that the table was dropped. Otherwise it may still exist, outside of the selection.
	Gone bool
	// Group is the ID of the request in the EventReloads of a Recopy with a Group. They follow each other directly.
	Group string
	// Time is the commit time of a change that the log reports, and otherwise 0.
	Time flow.Time
	// Origin is set for such a change with CaptureConfig.Origins.
	Origin *Origin `weiradded:"0.6"`
}

// ToEvent is the converter of Capture.
func ToEvent(e *Item, _ bool, record *Event) bool {
	*record = Event{Kind: e.Kind, Previous: e.Previous, Values: e.Row, Before: e.Before, Replaces: e.Replaces, Time: e.Time, Origin: e.origin}
	record.Whole, record.Gone, record.Group, record.Repeats = e.Whole, e.Gone, e.Group, e.Repeats
	if e.From != nil {
		record.Table = e.From.Definition
	}
	if e.batch != nil {
		record.Values, record.Batch = nil, e.batch.rows
	}
	return e.Kind != 0
}

// TableName identifies a table or view of a database. Schema is empty in MySQL.
type TableName struct {
	Schema string `json:"Schema"`
	Name   string `json:"Name"`
}
