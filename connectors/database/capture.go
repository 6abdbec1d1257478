package database

import (
	"cmp"
	"errors"
	"log/slog"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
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
	// Reads says for each column of a table whether the consumer reads it. It may be nil, or return nil, for all. The other columns
	// outside of the key need no privilege, are never queried, and are NULL in new rows. Any goroutine may call it.
	Reads func(*TableSchema) []bool
	// StopsTables keeps the source running if a captured table of PostgreSQL can no longer be read or has left the publication. That table
	// has no events until the cause is removed, and then an EventReload. Otherwise the source fails.
	StopsTables bool
	// Interleaves lets snapshots take turns with the log, so that a table which is being read or is locked does not delay the changes of
	// the others. A table's own changes may then come between its EventReads, and the snapshots of several tables may overlap.
	// The changes of a locked table may follow later ones of the others.
	Interleaves bool
	// Merges, unless it is nil, reports whether the consumer merges two tables. Their changes then keep their order relative to each
	// other. Any goroutine may call it.
	Merges func(a, b TableName) bool
	// SkipSnapshot omits the rows that exist when the job first starts.
	SkipSnapshot bool
	// Start is as in ChangesConfig. A table that was altered since, after changes of its rows, gets a snapshot in place of those.
	Start BinlogStart
	// IgnoresTruncate says that the consumer keeps its rows at an EventTruncate. A partition that is dropped, detached or truncated is
	// then reported as one too, and not as an EventReload.
	IgnoresTruncate bool
	// Overwrites says that the consumer keeps its rows at an EventReload without a Group, and writes the snapshot over them by key.
	// The deletes that precede that snapshot are then still reported, with only their keys. A consumer that does so for only some
	// tables sets it too: for the others, these deletes find no rows.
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

func (c *CaptureConfig) check() error {
	switch err := c.Server.Check(); {
	case err != nil:
		return err
	case len(c.Tables) == 0 && c.Filter == nil:
		return errors.New("database: Capture needs Tables or Filter")
	case c.Origins && !c.Log:
		return errors.New("database: Origins needs Log")
	case c.SnapshotOnly && c.SkipSnapshot:
		return errSnapshotSkipped
	case !c.Server.endpoint().IsMySQL() && !c.SnapshotOnly && !slotName.MatchString(c.Slot):
		return errSlotName(c.Slot)
	}
	return cmp.Or(capture.CheckStart(c.Start, c.Server.endpoint()), capture.CheckSnapshot(&c.Snapshot))
}

func (c *CaptureConfig) reader() *capture.Reader {
	whole := &capture.Options{
		Tables: c.Tables, Filter: c.Filter, Reads: c.Reads, Publish: c.Publish, RenewsSlot: c.RenewsSlot, LostAdvice: c.LostAdvice,
		StopsTables: c.StopsTables, Interleaves: c.Interleaves, Recopies: c.Recopies, Merges: c.Merges,
		IgnoresTruncate: c.IgnoresTruncate, Overwrites: c.Overwrites, NeedsOldRows: c.NeedsOldRows, Log: c.Log, Origins: c.Origins,
	}
	return &capture.Reader{
		Backend: c.Server.backend(), Server: dbserver.Server(c.Server), Slot: c.Slot, Publication: cmp.Or(c.Publication, c.Slot),
		SnapshotOnly: c.SnapshotOnly, SnapshotConfig: c.Snapshot,
		Context:    connectors.ReaderContext{Log: slog.New(slog.DiscardHandler)},
		Selections: []*capture.Selection{{Options: whole, SkipSnapshot: c.SkipSnapshot, Start: c.Start}},
	}
}

func (s *captureSource) Check() error { return s.check() }

func (s *captureSource) Bounded() bool { return s.SnapshotOnly }

func (s *captureSource) Enumerator() (connectors.Enumerator, error) {
	return withSlotMeter(capture.LogEnumerator(cmp.Or(s.Slot, "log"), s.SkipSnapshot), s.Server, s.Slot, s.SnapshotOnly), nil
}

func (s *captureSource) Reader(ctx connectors.ReaderContext) (connectors.Reader[Event], error) {
	return capture.NewLogReader(ctx, s.reader(), capture.ToEvent), nil
}
