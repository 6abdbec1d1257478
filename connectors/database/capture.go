package database

import (
	"cmp"
	"errors"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	columnar "github.com/weirstream/weir/sql/column"
)

// CaptureConfig configures Capture. The server needs the settings and privileges that ChangesConfig lists.
type CaptureConfig struct {
	Server Server
	// Tables lists tables to capture. They must exist when the job first starts. In MySQL, Schema is the database.
	Tables []TableName
	// Filter selects further tables, also those that are created later. It is not asked about system schemas, partitions,
	// the table weir_commits, and the working tables of online schema change tools. Any goroutine may call it.
	Filter func(TableName) bool
	// Slot and Publication are as in ChangesConfig. Publish says whether the publication is created and altered. The
	// schema of a table lacks the columns that the publication's column list leaves out.
	Slot, Publication string
	Publish           PublishMode
	// Reads says for each column of a table whether the consumer reads it. It may be nil, or return nil, for all. Of PostgreSQL, the other
	// columns outside of the key need no privilege, are never queried, and are NULL in all rows. Any goroutine may call it.
	Reads func(*TableSchema) []bool
	// StopsTables keeps the source running if a captured table of PostgreSQL can no longer be read or has left the publication. That table
	// has no events until the cause is removed, and then an EventReload. Otherwise the source fails.
	StopsTables bool
	// Interleaves lets snapshots take turns with the log, so that a table which is being read or is locked does not delay the changes of
	// the others. A table's own changes may then come between its EventReads, and the snapshots of several tables may overlap.
	Interleaves bool
	// SkipSnapshot omits the rows that exist when the job first starts.
	SkipSnapshot bool
	// Start is as in ChangesConfig. A table that was altered since, after changes of its rows, gets a snapshot in place of those.
	Start BinlogStart
	// IgnoresTruncate says that the consumer keeps its rows at an EventTruncate. A partition that is dropped, detached or truncated is
	// then reported as one too, and not as an EventReload.
	IgnoresTruncate bool
	// Overwrites says that the consumer keeps its rows at an EventReload without a Group, and writes the snapshot over them by key.
	// The deletes that precede that snapshot are then still reported, with only their keys.
	Overwrites bool
	// NeedsOldRows, unless it is nil, selects tables that the consumer overwrites too, but whose rows it cannot delete by the key alone.
	// It gets their deletes and updates with all values that the log has and the last EventSchema can hold.
	NeedsOldRows func(*TableSchema) bool
	// Log says that the consumer keeps a log of changes, such as a topic, and cannot void rows. It then gets each change once. The first
	// snapshot of a table stands for exactly the changes that it has seen, so adding up the events gives the table. A later snapshot
	// replaces no change: see Event.Repeats. Rows may have an older schema than the preceding rows, and a dropped table may have its
	// last events after another has taken its name.
	Log bool
	// Origins sets Event.Origin. It needs Log.
	Origins bool
	// SnapshotOnly is as in ChangesConfig. A table that is altered meanwhile may still cause other events than EventRead.
	SnapshotOnly bool
	// RenewsSlot lets a job without state drop and create a slot that PostgreSQL has invalidated. Otherwise the source fails.
	RenewsSlot bool
	// LostAdvice ends the errors about a position from which the log cannot be read any more, in place of the general advice.
	LostAdvice string
	// Recopies returns the requests to copy tables again. It may be nil. The source calls it on any goroutine, at its start and then
	// about once a second, so it must not block. It may keep returning requests that are done.
	Recopies func() []Recopy
	Snapshot SnapshotConfig
}

// SnapshotConfig says how the existing rows are read. A restored job may have other values.
type SnapshotConfig struct {
	// Readers is the number of connections that read chunks of one table side by side. The default is 1.
	Readers int
	// ChunkRows is the most rows that one query reads; fewer if they are large. The default is 8,192.
	ChunkRows int
	// RowsPerSecond and BytesPerSecond limit all readers together, and count the text of the values. 0 means no limit.
	RowsPerSecond, BytesPerSecond int
	// Batches returns a builder for one reader of a table, or nil to have an event for each row. It may itself be nil. Any goroutine
	// may call it.
	Batches func(*TableSchema) BatchBuilder
}

// BatchBuilder converts the rows of a snapshot on their reader's goroutine.
type BatchBuilder interface {
	// Add adds a row in the form of Event.Values, with nil for NULL. It must not keep the memory. If it reports false, it has added
	// nothing, and the row becomes an event of its own.
	Add(values [][]byte) bool
	// Take returns the rows that were added since the last call.
	Take() *columnar.Batch
}

// Recopy asks Capture for a new snapshot of a table, which it emits between an EventReload and an EventSnapshotEnd.
//
// Checkpoints record the ID together with the EventReload. So a request is carried out once, provided that it is made until a completed
// checkpoint has it. A request for a table that is not captured is logged as a warning, and counts as done.
type Recopy struct {
	// ID tells the request from all others of the job and of the jobs whose state it has.
	ID    string
	Table TableName
	// Group may be nil. It returns those of the captured tables that are copied with Table, including that; see Event.Group.
	Group func(captured []TableName) []TableName
}

// Tables returns the tables that a request copies again. group is their Event.Group.
func (r Recopy) Tables(captured []TableName) (all []TableName, group string) {
	if r.Group == nil || !slices.Contains(captured, r.Table) {
		return []TableName{r.Table}, ""
	}
	return r.Group(captured), r.ID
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
	Repeats bool
	// Gone is set in an EventDrop if it is certain that the table was dropped. Otherwise it may still exist, outside of the selection.
	Gone bool
	// Group is the ID of the request in the EventReloads of a Recopy with a Group. They follow each other directly.
	Group string
	// Time is the commit time of a change that the log reports, and otherwise 0.
	Time flow.Time
	// Origin is set for such a change with CaptureConfig.Origins.
	Origin *Origin
}

// Capture returns an unbounded source of many tables of one PostgreSQL database (version 12 or later), or of one MySQL or
// MariaDB server. It reads one replication slot or binary log, and emits the tables' schemas, snapshots and changes as one
// ordered stream, from one subtask.
//
// A job that restores a checkpoint continues with the event after it. Checkpoints wait for the end of a transaction, as
// with Changes. A transaction of MySQL that a checkpoint or a lost connection divides is emitted again from its start, except
// for its changes of tables without a key, and except with Log.
func Capture(c CaptureConfig) connectors.Source[Event] {
	c.SkipSnapshot = c.SkipSnapshot || c.Start != BinlogStart{}
	return &captureSource{c}
}

type captureSource struct{ CaptureConfig }

var errNothingSelected = errors.New("no table is selected: check the names or the filter, and the database")

func (c *CaptureConfig) check() error {
	switch err := c.Server.check(); {
	case err != nil:
		return err
	case len(c.Tables) == 0 && c.Filter == nil:
		return errors.New("database: Capture needs Tables or Filter")
	case c.Origins && !c.Log:
		return errors.New("database: Origins needs Log")
	case c.SnapshotOnly && c.SkipSnapshot:
		return errSnapshotSkipped
	case !c.Server.isMySQL() && !c.SnapshotOnly && !slotName.MatchString(c.Slot):
		return errSlotName(c.Slot)
	}
	return cmp.Or(c.Start.check(&c.Server), c.Snapshot.check())
}

func (c *CaptureConfig) reader() *changeReader {
	return &changeReader{
		Server: c.Server, Slot: c.Slot, Publication: cmp.Or(c.Publication, c.Slot), snapshotOnly: c.SnapshotOnly, snapshots: c.Snapshot,
		selections: []*selection{{capture: c, SkipSnapshot: c.SkipSnapshot, Start: c.Start}},
	}
}

// missing returns an error for each listed table that was not found.
func (c *CaptureConfig) missing(found []tableName) (all []error) {
	for _, name := range c.Tables {
		if !slices.Contains(found, tableName(name)) {
			all = append(all, errMissingTable(tableName(name).String()))
		}
	}
	return all
}

func (s *captureSource) Check() error { return s.check() }

func (s *captureSource) Bounded() bool { return s.SnapshotOnly }

func (s *captureSource) Enumerator() (connectors.Enumerator, error) {
	return logEnumerator(cmp.Or(s.Slot, "log"), s.SkipSnapshot), nil
}

func (s *captureSource) Reader(ctx connectors.ReaderContext) (connectors.Reader[Event], error) {
	return newLogReader(ctx, s.reader(), func(e *event, _ bool, record *Event) bool {
		*record = Event{Kind: e.kind, Previous: e.previous, Values: e.row, Before: e.before, Replaces: e.replaces, Time: e.time, Origin: e.origin}
		record.Whole, record.Gone, record.Group, record.Repeats = e.whole, e.gone, e.group, e.repeats
		if e.from != nil {
			record.Table = e.from.schema
		}
		if e.batch != nil {
			record.Values, record.Batch = nil, e.batch.rows
		}
		return e.kind != 0
	}), nil
}
