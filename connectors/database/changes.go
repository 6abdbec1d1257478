package database

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
	"github.com/weirstream/weir/flow"
)

// ChangesConfig configures Changes.
//
// PostgreSQL needs wal_level = logical and a user with the REPLICATION attribute. MySQL and MariaDB need log_bin,
// binlog_format = ROW, and a user with the privileges REPLICATION SLAVE and REPLICATION CLIENT.
type ChangesConfig struct {
	Server Server
	// Table is the table to capture, optionally qualified by its schema (in MySQL, its database).
	Table string
	// Schema repeats the schema with which Table is qualified. It is needed only if the schema's name has a dot.
	Schema string
	// Tables selects several tables in place of Table. All must have the same Key. A column that only some of them
	// have is NULL in the others.
	Tables TablePattern
	// Columns lists the columns whose values a Change carries.
	Columns []string
	// Key lists the columns of the primary key, or in PostgreSQL those of the replica identity index.
	Key []string
	// Keyless reads one Table without a Key. Its log must have whole rows, which in PostgreSQL takes REPLICA IDENTITY FULL. Each change
	// is emitted once: a delete removes one equal row, and an update is a delete and an insert. The snapshot is read in one transaction.
	// If it is interrupted, or DDL changes the rows, that is reported like a TRUNCATE, and a new snapshot follows.
	Keyless bool
	// Reloads does the same for one Table that has lost rows with a partition, or by a TRUNCATE that its publication leaves out.
	// It is for the members of SharedChanges whose consumers follow a TRUNCATE.
	Reloads bool
	// FollowsTruncate does the same if DDL may have changed keys or removed rows. Reloads implies it. Without it, such DDL causes a
	// warning and a new snapshot, and the rows with old keys stay downstream.
	FollowsTruncate bool
	// ReloadsAfterStatements does the same after each write that MySQL has logged as a statement, and needs Reloads. Such a write may
	// change the table through a view, a trigger or a function. The source fails if that takes more than ten snapshots within an hour.
	ReloadsAfterStatements bool
	// RefusesCascades fails the source if its one Table of MySQL has or gets a cascading foreign key, whose effects are not logged.
	RefusesCascades bool
	// CheckType, unless it is nil, gets each column of the table with its ColumnSchema.Type, at the start and after DDL. Its error fails
	// the source. Any goroutine may call it.
	CheckType func(column, sourceType string) error
	// Slot names the replication slot of PostgreSQL, which is created if it is missing. Each source needs its own;
	// see SharedChanges and Capture for several tables in one.
	// The server retains its log from the last completed checkpoint on, until the slot is dropped.
	Slot string
	// Publication names the publication of PostgreSQL, and defaults to Slot. It is created if it is missing, which
	// only the owner of the tables may do.
	Publication string
	// SkipSnapshot omits the rows that exist when the job first starts.
	SkipSnapshot bool
	// SnapshotOnly makes the source bounded: it reads the tables, and no changes. Each page of rows is as of the time at which it
	// is read. PostgreSQL then needs no slot and no replication.
	SnapshotOnly bool
	// Start is where a job without state begins to read the binary log of MySQL. Setting it implies SkipSnapshot.
	Start BinlogStart
	// Snapshot has the readers of the snapshot and the limits on their load. Its Batches must be nil.
	Snapshot SnapshotConfig
}

// Change is an insert, an update or a delete of the row with one key.
type Change struct {
	Deleted bool
	// Replaces marks a row of which an earlier version may be downstream: an update, or a row of a snapshot that a
	// restart has interrupted.
	Replaces bool
	// Values holds the Columns as the server prints them, with nil for NULL. Instants are in UTC and end in +00.
	// Binary values are \x and hex digits. A deleted row may have only its key.
	Values []*string
	// Time is the commit time in PostgreSQL, and the statement time in MySQL. It is 0 for rows of a snapshot.
	Time flow.Time
	// Encodings has an entry for each value of a MySQL table. It is nil for PostgreSQL.
	Encodings []Encoding
	// Schema and Table name the row's table. In MySQL, Schema is the database.
	Schema, Table string
}

// Changes returns an unbounded source that reads a snapshot of a table and then its changes (change data capture).
// It does not lock the table.
//
// Applying the changes by key and in order reproduces the table. A row may briefly return to an older version,
// because changes made during a snapshot are replayed after it. The source requests a checkpoint when that is over.
// A change that the log reports without its rows, such as TRUNCATE, is passed to ReaderContext.Reject.
//
// A checkpoint waits for the end of a transaction, for up to a million rows or a minute. If it divides a transaction of
// MySQL, a restored job reads that again from its start.
//
// A job without state requests a checkpoint as soon as it has its position in the log, and emits nothing until that
// has completed. A restart would otherwise begin at a later position, and miss the deletes of rows already emitted.
func Changes(c ChangesConfig) connectors.Source[Change] { return newChangeSource(c) }

func newChangeSource(c ChangesConfig) *changeSource {
	c.Publication = cmp.Or(c.Publication, c.Slot)
	c.SkipSnapshot = c.SkipSnapshot || c.Start != BinlogStart{}
	return &changeSource{c}
}

type changeSource struct{ ChangesConfig }

var slotName = regexp.MustCompile(`^[a-z0-9_]{1,63}$`)

var errSnapshotSkipped = errors.New("database: SnapshotOnly excludes SkipSnapshot and a start position")

func errSlotName(name string) error {
	return fmt.Errorf("database: invalid slot name %q: use 1 to 63 lower-case letters, digits and underscores", name)
}

func (s *changeSource) Check() error {
	switch {
	case (s.Table != "") == (s.Tables != TablePattern{}) || len(s.Key) == 0 && !s.Keyless:
		return errors.New("database: Changes needs Key, and either Table or Tables")
	case s.Keyless && (len(s.Key) > 0 || len(s.Columns) == 0):
		return errors.New("database: Keyless needs Columns, and no Key")
	case (s.Keyless || s.Reloads || s.FollowsTruncate) && (s.Table == "" || s.SkipSnapshot):
		return errors.New("database: a table that has no key, or is reloaded, needs its snapshot and cannot be selected by a pattern")
	case s.ReloadsAfterStatements && !s.Reloads:
		return errors.New("database: ReloadsAfterStatements needs Reloads")
	case s.RefusesCascades && s.Table == "":
		return errors.New("database: RefusesCascades needs one Table, not a pattern")
	case s.Schema != "" && !strings.HasPrefix(s.Table, s.Schema+"."):
		return fmt.Errorf("database: Table %q must begin with Schema %q and a dot", s.Table, s.Schema)
	case s.SnapshotOnly && s.SkipSnapshot:
		return errSnapshotSkipped
	case !s.Server.endpoint().IsMySQL() && !s.SnapshotOnly && !slotName.MatchString(s.Slot):
		return errSlotName(s.Slot)
	case s.Snapshot.Batches != nil:
		return errors.New("database: only Capture takes SnapshotConfig.Batches")
	}
	_, err := capture.CompilePattern(s.Tables)
	return cmp.Or(capture.CheckStart(s.Start, s.Server.endpoint()), err, capture.CheckSnapshot(&s.Snapshot), s.Server.Check())
}

func (s *changeSource) Bounded() bool { return s.SnapshotOnly }

func (s *changeSource) Enumerator() (connectors.Enumerator, error) {
	e := capture.LogEnumerator((&capture.Selection{Table: s.Table, Tables: s.Tables}).Name(), s.SkipSnapshot)
	return withSlotMeter(e, s.Server, s.Slot, s.SnapshotOnly), nil
}

func (s *changeSource) Reader(ctx connectors.ReaderContext) (connectors.Reader[Change], error) {
	selected, err := newSelection(&s.ChangesConfig)
	if err != nil {
		return nil, err
	}
	r := &capture.Reader{
		Backend: s.Server.backend(), Server: dbserver.Server(s.Server), Slot: s.Slot, Publication: s.Publication,
		SnapshotOnly: s.SnapshotOnly, Selections: []*capture.Selection{selected},
		SnapshotConfig: s.Snapshot,
	}
	return capture.NewLogReader(ctx, r, toChange), nil
}

// toChange is the converter of Changes.
func toChange(e *capture.Item, restored bool, c *Change) bool {
	if e.Row == nil {
		return false
	}
	*c = Change{
		Deleted: e.Kind == EventDelete, Replaces: e.Kind == EventUpdate || e.Kind == EventRead && restored && !e.From.Of.Keyless,
		Values: e.Row[:e.From.Of.Width], Time: e.Time, Encodings: e.From.Encodings, Schema: e.From.Schema, Table: e.From.Name,
	}
	return true
}

func newSelection(c *ChangesConfig) (s *capture.Selection, err error) {
	s = &capture.Selection{Table: c.Table, Tables: c.Tables, SkipSnapshot: c.SkipSnapshot, Start: c.Start}
	s.Keyless, s.Reloads, s.CheckType = c.Keyless, c.Reloads, c.CheckType
	s.Schema, s.ReloadsAfterStatements = c.Schema, c.ReloadsAfterStatements
	s.FollowsTruncate = c.FollowsTruncate || c.Reloads
	s.RefusesCascades = c.RefusesCascades
	s.Read(c.Columns, c.Key)
	s.Matcher, err = capture.CompilePattern(c.Tables)
	return s, err
}
