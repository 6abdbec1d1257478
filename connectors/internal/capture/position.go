package capture

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/capture/mysqltype"
	"github.com/weirstream/weir/connectors/internal/dbserver"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/cdcprogress"
)

// This file defines the state that checkpoints store, as JSON. It serves the three sources of package database: Changes reads declared
// columns, SharedChanges combines several such readers, its members, and Capture reads whole tables with their schemas.
//
// A Position has four main parts:
//
//   - The place in the log from which reading resumes: LSN, File, GTIDs and Within.
//   - Captured, which has each table with its definition. position_postgres.go and position_mysql.go have the parts for
//     each database. The id or Table by which other fields and methods name a table is its key in this map.
//   - Snapshots, which lists the reads of existing rows that are still pending.
//   - replay, which says how far the log must be read until the output is consistent.
//
// The methods that add, stop and release tables are in table.go. Below, "for a log" means for a consumer that must get
// each change once (log.go), whereas "the log" is that of the database.

// Position is the state of the only split of a source that reads a log.
//
// Copies share their maps and slices, so these are replaced and never modified.
type Position struct {
	// LSN is where reading resumes: a log sequence number of PostgreSQL, or an offset in File. It is 0 at first.
	LSN      uint64 `json:"lsn"`
	File     string `json:"file,omitempty"`
	ServerID uint32 `json:"server,omitempty"`
	// Timeline is that of PostgreSQL in which LSN lies. It is zero if that is not known.
	Timeline Timeline `json:"timeline,omitzero"`
	// GTIDs is the set of MySQL transactions that were read. It takes precedence over File, and is nil if unknown.
	GTIDs *string `json:"gtids,omitempty"`
	// Within is set if a part of the next transaction has been emitted, and says which part a new session must skip. MySQL
	// uses it only for a log, and for tables without a key.
	Within *PartialTransaction `json:"within,omitempty"`
	// Cursors has the place in the log of each postponed table, by its key in Captured. Such a table lags behind LSN,
	// because a lock has kept the source from decoding its changes.
	Cursors map[string]*Cursor `json:"cursors,omitempty"`
	// WithinReplay says that a part of a transaction of those tables has just been emitted.
	WithinReplay bool `json:"-"`
	// Committed is the time of the last transaction.
	Committed flow.Time `json:"committed,omitempty"`

	// Selection is the name or pattern by which Captured was listed. It is empty until the first listing.
	Selection string            `json:"selection,omitempty"`
	Captured  map[string]*Table `json:"captured,omitempty"`
	// Members has the IDs of the members of SharedChanges whose tables were listed.
	Members []string `json:"members,omitempty"`
	// Catalog is a digest of the catalog from which Capture has taken the definitions of Captured.
	Catalog string `json:"catalog,omitempty"`
	// Reading describes the last reading of PostgreSQL's catalog.
	Reading CatalogReading `json:"reading,omitzero"`
	// SnapshotOnly says that the source reads only snapshots. Such a position does not say which changes were emitted.
	SnapshotOnly bool `json:"snapshotOnly,omitempty"`
	// LastID is the highest TableSchema.ID that Capture has given to a table of MySQL.
	LastID uint64 `json:"lastID,omitempty"`
	// Ages tells PostgreSQL's new tables from old ones. It is only kept for a log.
	Ages RelationAges `json:"ages,omitzero"`
	// Snapshots lists the snapshots still to be read. The first is the one that is being read; see turns.go.
	Snapshots []Snapshot `json:"snapshots,omitempty"`
	// Recopies has the IDs of the Recopy requests that the source has already acted on.
	Recopies []string `json:"recopies,omitempty"`
	// Unfit has the new tables that Capture could not take. See unfitTables for those that still count.
	Unfit []cdcprogress.Unfit `json:"unfit,omitempty"`
	// Gaps has warnings about the tables whose changes the consumer has missed, by TableSchema.ID. See gaps.go.
	Gaps map[uint64]string `json:"gaps,omitempty"`
	// Doubts is like Gaps, for changes that it may have missed. See NoteDoubt.
	Doubts map[uint64]string `json:"doubts,omitempty"`
	// Repairs counts how often each table was recently read again because the log lacked its rows, by its key in Captured.
	// See CountRepair.
	Repairs map[string]repairs `json:"repairs,omitempty"`
	// Missed has the last tables that are gone, and whose changes the consumer has missed. See NoteMissed.
	Missed []missedTable `json:"missed,omitempty"`
	// Prepared has the rows that releases up to 0.5 have emitted for each XA transaction of MySQL whose outcome is still open.
	Prepared map[string]TouchedRows `json:"prepared,omitempty"`
	// Deferred has the prepared XA transactions of MySQL whose rows are emitted if they commit, by their IDs.
	Deferred map[string]DeferredXA `json:"deferred,omitempty"`

	// caughtUp counts how often the log has reached the end of a turn. The tables whose snapshots had ended are then up to date.
	caughtUp int

	replay
	SingleTable
	cdcprogress.State // only in checkpoints
}

// PartialTransaction counts the messages of a transaction that were emitted, by the OIDs of their relations. In MySQL it counts changes
// of rows by TableSchema.ID, and has no Commit.
type PartialTransaction struct {
	Commit   uint64         `json:"commit"` // the LSN of its commit record
	Messages map[uint64]int `json:"messages"`
}

// replay is the part of a position that is set while the output matches no state that the database has had. A snapshot reads rows that
// are newer than the position, so the log must be replayed up to Horizon before the output is consistent. Follower.Save then clears all
// fields.
type replay struct {
	// Behind says that rows were read from the tables, or found missing there, ahead of the log. That ends when no
	// snapshot is pending and the log has reached Horizon, which is nil until it is known.
	Behind  bool   `json:"behind,omitempty"`
	Horizon *Place `json:"horizon,omitempty"`
	// Filling says that Behind was set because of snapshots, so that EventConsistent is due at Horizon. Rows counts the
	// rows that those snapshots have read.
	Filling       bool  `json:"filling,omitempty"`
	Rows          int64 `json:"rows,omitempty"`
	EstimatedRows int64 `json:"estimatedRows,omitempty"`
	// Seen has the transactions that the snapshot of each table without a key has seen, by the table's key in Captured.
	Seen map[string]*Visibility `json:"seen,omitempty"`
	// Unseen has the IDs of PostgreSQL's transactions that the log has shown, and that queries may not see yet.
	Unseen []uint64 `json:"unseen,omitempty"`
	// Read has the tables of MySQL whose snapshots Capture has begun.
	Read []string `json:"read,omitempty"`
	// Vacated has the names that such tables had before the log showed them to be dropped or renamed.
	Vacated []string `json:"vacated,omitempty"`
	// ReadAt has the place in the log of the snapshot of each such table without a key.
	ReadAt map[string]Place `json:"readAt,omitempty"`
	// Copies is for CaptureConfig.Log. It describes the first snapshots of tables with a key, by RangesID.
	Copies map[string]*CopiedRanges `json:"copies,omitempty"`
}

// filling reports whether snapshots are pending, are not yet followed by their replay, or may still be scheduled
// because the tables have not been listed.
func (p *Position) filling() bool { return p.Filling || len(p.Snapshots) > 0 || p.Selection == "" }

// divided reports whether the position is within a transaction.
func (p *Position) divided() bool { return p.Within != nil || p.WithinReplay }

// complete reports whether the output is the state of the database after a transaction.
func (p *Position) complete() bool {
	return !p.filling() && !p.Behind && p.Within == nil && len(p.Prepared) == 0
}

// Fill notes that a snapshot is being read.
func (p *Position) Fill() { p.Behind, p.Filling, p.Horizon = true, true, nil }

// ConsistentAtStart makes the first saved position emit EventConsistent, if the job takes no snapshot.
func (p *Position) ConsistentAtStart() {
	if len(p.Snapshots) == 0 {
		p.replay = replay{Behind: true, Filling: true, Horizon: &Place{}}
	}
}

// Lists reports whether the tables of a selection have already been looked up and entered in Captured.
func (p *Position) Lists(s *Selection) bool {
	if s.Member != "" {
		return slices.Contains(p.Members, s.Member)
	}
	return p.Selection == s.Name()
}

// keepMembers forgets the members that the job no longer has, and their tables. It must be called before the restored
// job's first checkpoint, which no longer has those members' state downstream. That checkpoint may be taken before the
// server answers, so this cannot wait for a session.
func (p *Position) keepMembers(selections []*Selection) {
	gone := func(member string) bool {
		return member != "" && !slices.ContainsFunc(selections, func(of *Selection) bool { return of.Member == member })
	}
	p.Members = slices.DeleteFunc(slices.Clone(p.Members), gone)
	for _, id := range p.CapturedIDs() {
		if gone(p.Captured[id].Member) {
			p.Release(id)
		}
	}
}

// SingleTable is the state in the format that had only one table. A new split also starts in this format.
type SingleTable struct {
	// Copied says that the snapshot is complete or skipped. Until then, After is the key of the last row read.
	Copied bool     `json:"copied,omitempty"`
	After  []string `json:"after,omitempty"`
	// Layout is the newest known layout of a MySQL table, and Older has those before it.
	Layout mysqltype.Layout   `json:"layout,omitempty"`
	Older  []mysqltype.Layout `json:"older,omitempty"`
	Hidden int                `json:"hidden,omitempty"`
}

// QualifiedName is a table with its schema, or in MySQL its database.
type QualifiedName struct {
	Schema string `json:"schema"`
	Name   string `json:"name"`
}

func (n QualifiedName) String() string { return n.Schema + "." + n.Name }

// Quoted encloses both parts in the quotation mark q.
func (n QualifiedName) Quoted(q string) string {
	return dbserver.Enclose(q, n.Schema) + "." + dbserver.Enclose(q, n.Name)
}

// Table is one table's entry in the position.
type Table struct {
	QualifiedName
	PostgresTable
	MySQLTable
	// Stopped says that Capture skips the table, because it has failed a check or a query. The other fields are as of before that.
	Stopped bool   `json:"stopped,omitempty"`
	Member  string `json:"member,omitempty"`
	// Definition is the schema that Capture has last emitted.
	Definition *TableSchema `json:"definition,omitempty"`
	History    *History     `json:"history,omitempty"`
	// DroppedBy is an LSN before which a table of PostgreSQL was dropped. See lingers in package postgres.
	DroppedBy uint64 `json:"droppedBy,omitempty"`
	// Transient says that the job has never found that table in the catalog, so that the log defines it.
	Transient bool     `json:"transient,omitempty"`
	Rewrites  Rewrites `json:"rewrites,omitzero"`
}

// Snapshot is a pending read of the rows of a table.
type Snapshot struct {
	// Table is a key of Position.Captured.
	Table string `json:"table"`
	// After is the key of the last row read, in the declared order of its columns.
	After []string `json:"after,omitempty"`
	// Blocks is set once a PostgreSQL table without a key is read by blocks.
	Blocks *BlockProgress `json:"blocks,omitempty"`
	// Estimate is for Capture: the server's estimate of the table's rows, or nil until that is asked for.
	Estimate *int64 `json:"estimate,omitempty"`
	// Partition limits the snapshot to the PostgreSQL partition with this OID.
	Partition uint64 `json:"partition,omitempty"`
	// NotBefore delays the snapshot until this LSN, so that older changes do not overwrite its rows.
	NotBefore uint64 `json:"notBefore,omitempty"`
	// First says that the job has emitted no row of the PostgreSQL table. Of the changes before the snapshot, it emits only the keys of
	// deleted rows, which a sink may have from an earlier job. Old values could fail the job although they have been corrected.
	First bool `json:"first,omitempty"`
	// Overwrites is as in CaptureConfig: of the changes before the snapshot, the keys of deleted rows are emitted.
	Overwrites bool `json:"overwrites,omitempty"`
	// Yields says that the snapshot takes turns with the log: see turns.go. Paused says that the log has had one since it began.
	Yields bool `json:"yields,omitempty"`
	Paused bool `json:"paused,omitempty"`
	// These are for a log. Again says that this is not the table's first snapshot, and Repeats is as in Event. Born says
	// that the database's log probably has all of the table's rows since its creation. If that log shows a change of the
	// table before NotBefore, the snapshot becomes a later one, or is cancelled if the table has no key.
	Again   bool `json:"again,omitempty"`
	Repeats bool `json:"repeats,omitempty"`
	Born    bool `json:"born,omitempty"`
	// These are for Capture of MySQL. File is the binlog file in which NotBefore is an offset. Catalog is a digest of the
	// definition that the table had when the snapshot was scheduled. If it has another by the time of reading, the
	// snapshot is postponed.
	File    string `json:"file,omitempty"`
	Catalog string `json:"catalog,omitempty"`

	Wait snapshotWait `json:"-"`
	Open bool         `json:"-"` // see openSnapshot
}

func (p *Position) encode() []byte {
	state, _ := json.Marshal(p) // strings and numbers cannot fail
	return state
}

// CapturedIDs lists the keys of Captured in order.
func (p *Position) CapturedIDs() []string { return slices.Sorted(maps.Keys(p.Captured)) }

// AwaitsFirst reports whether a table has a pending snapshot that is First.
func (p *Position) AwaitsFirst(id string) bool {
	return slices.ContainsFunc(p.Snapshots, func(s Snapshot) bool { return s.First && s.Table == id })
}

func (p *Position) Place() Place {
	return Place{p.File, p.LSN}
}

// CopiedUpTo records the key of the last row that Snapshots[0] has read.
func (p *Position) CopiedUpTo(key []string) {
	p.Change(0, func(s *Snapshot) { s.After = key })
}

// Place is an offset in a file of the binary log, or an LSN of PostgreSQL without a file.
type Place struct {
	File   string `json:"file"`
	Offset uint64 `json:"offset"`
}

// Before reports whether p precedes q in the same server's log. A shorter file name comes first, because the number at
// its end can outgrow its padding.
func (p Place) Before(q Place) bool {
	return cmp.Or(cmp.Compare(len(p.File), len(q.File)), strings.Compare(p.File, q.File), cmp.Compare(p.Offset, q.Offset)) < 0
}

// SharedSelection is Position.Selection for SharedChanges.
const SharedSelection = "shared"

// copiedBlocks records the progress of Snapshots[0] if that is read by blocks; see BlockProgress. next has the number
// of the next block, or is nil after the last. sum is the sum of the hashes of the rows that were just read.
func (p *Position) copiedBlocks(next []string, sum uint64) {
	p.CopiedUpTo(next)
	s := &p.Snapshots[0]
	s.Blocks = &BlockProgress{Cut: s.Blocks.Cut, Sum: s.Blocks.Sum + sum, Done: next == nil}
}
