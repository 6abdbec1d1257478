package capture

import (
	"maps"
	"slices"
)

// PostgreSQL's log has no DDL. So the position keeps these facts from the catalog, and package postgres compares them with a later
// reading to find out what has happened to a table, also while the job was stopped.
//
// A relation is a table or a partition, and is identified by its OID. It gets a new file, with another file number,
// when it is truncated or rewritten. The Version of a catalog row is the ID of the transaction that last wrote it.

// PostgresTable is the part of a table's catalog entry that the position keeps, to notice changes across restarts.
type PostgresTable struct {
	OID        uint64   `json:"oid,omitempty"`
	Partitions []uint64 `json:"partitions,omitempty"`
	// Attachments has the transaction that has attached each of Partitions. The positions of earlier releases lack it.
	Attachments []uint64 `json:"attachments,omitempty"`
	// Files is the sum of the file numbers of the table and its partitions. It changes when one of them is rewritten.
	Files uint64 `json:"files,omitempty"`
	// Attributes has an entry for each captured column. It is zero for one that this table lacks.
	Attributes  map[string]Attribute `json:"attributes,omitempty"`
	Partitioned bool                 `json:"partitioned,omitempty"`
	// Types has the enums and composite types of the captured columns, by OID.
	Types map[uint64]TypeVersion `json:"types,omitempty"`
	// SomeColumns says that the user may read only some of its columns, and so not xmin.
	SomeColumns bool       `json:"someColumns,omitempty"`
	Publishing  Publishing `json:"publishing,omitzero"`
	// Storage has the table and its partitions by OID, except for those that the publication names, which cannot become UNLOGGED.
	Storage map[uint64]Storage `json:"storage,omitempty"`

	// Only Capture has these: the result of pgSignatureQuery, the number of columns including the dropped ones, and the OID of the
	// primary key's constraint.
	Signature  string `json:"signature,omitempty"`
	Numbers    uint64 `json:"numbers,omitempty"`
	PrimaryKey uint64 `json:"primaryKey,omitempty"`
	// PartitionFiles is for Capture too, and for Selection.Reloads. It has the file number of each of Partitions.
	PartitionFiles []uint64 `json:"partitionFiles,omitempty"`
}

// PartitionsNotIn returns the partitions that another state of the table lacks. One that was detached and attached again in between
// counts, because its changes meanwhile were not published.
func (s *PostgresTable) PartitionsNotIn(other *PostgresTable) (oids []uint64) {
	for i, oid := range s.Partitions {
		at, found := slices.BinarySearch(other.Partitions, oid)
		if !found || s.Attachments != nil && other.Attachments != nil && s.Attachments[i] != other.Attachments[at] {
			oids = append(oids, oid)
		}
	}
	return oids
}

// Storage has the file number of a relation, and the OID of its TOAST table or 0.
type Storage struct {
	File  uint64 `json:"file"`
	Toast uint64 `json:"toast,omitempty"`
}

// Rewrites finds out whether a TRUNCATE explains each new file of a table. A file that stays unexplained may hide
// changes, because the relation may have been UNLOGGED for a while; see postgres/unlogged.go.
//
// The catalog may show the file (Found) before or after the log shows the TRUNCATE (Logged), so both are remembered.
// They match if they have the same transaction. Both maps have transaction IDs, by the OIDs of relations.
type Rewrites struct {
	// Unexplained has the transactions that have made new files before the LSN By. The ID is 0 if no TRUNCATE can explain the file.
	Unexplained map[uint64]uint32 `json:"unexplained,omitempty"`
	By          uint64            `json:"by,omitempty"`
	// Truncated has the last TRUNCATE of each relation that the log has shown.
	Truncated map[uint64]uint32 `json:"truncated,omitempty"`
}

// Found records that the catalog shows a new file for a relation, which the transaction xid has made before the LSN by. The file stays
// unexplained unless the log shows a TRUNCATE by that transaction.
func (r *Rewrites) Found(relation uint64, xid uint32, by uint64) {
	if xid != 0 && r.Truncated[relation] == xid {
		r.Unexplained = without(r.Unexplained, relation)
		return
	}
	r.Unexplained, r.By = with(r.Unexplained, relation, xid), by
}

// Logged records a TRUNCATE.
func (r *Rewrites) Logged(relation uint64, xid uint32) {
	r.Truncated = with(r.Truncated, relation, xid)
	if r.Unexplained[relation] == xid {
		r.Unexplained = without(r.Unexplained, relation)
	}
}

// Retain forgets all but some relations.
func (r *Rewrites) Retain(relations map[uint64]Storage) {
	gone := func(oid uint64, _ uint32) bool { return relations[oid] == Storage{} }
	r.Unexplained, r.Truncated = maps.Clone(r.Unexplained), maps.Clone(r.Truncated)
	maps.DeleteFunc(r.Unexplained, gone)
	maps.DeleteFunc(r.Truncated, gone)
}

// CatalogReading describes the last reading of the catalog that has agreed with the position. It is zero in the
// positions of earlier releases.
//
// An entry is a row of pg_publication_rel, which adds a relation to a publication, perhaps with a row filter. The
// counts reveal an entry that was added and removed again between two readings; see postgres/filters.go.
type CatalogReading struct {
	// Oldest is the 64-bit ID of the oldest transaction that the reading may not have seen.
	Oldest uint64 `json:"oldest"`
	// Entries is the number of rows of pg_publication_rel, and Newest the highest OID that they have had.
	Entries int64  `json:"entries,omitempty"`
	Newest  uint64 `json:"newest,omitempty"`
	// Counted has the inserts and deletes of entries according to the server's statistics. Expected is what those should
	// be, given the changes that the job has seen.
	Counted  RowCounts `json:"counted,omitzero"`
	Expected RowCounts `json:"expected,omitzero"`
	// Since is when the entries or their statistics were last seen to change, in Unix seconds of the server.
	Since int64 `json:"since,omitempty"`
}

// RowCounts are cumulative numbers of rows.
type RowCounts struct {
	Inserted int64 `json:"inserted"`
	Deleted  int64 `json:"deleted"`
}

// Attribute holds the stored fields of a column's row in pg_attribute. Number stays the same when the column is
// renamed.
type Attribute struct {
	Number uint64 `json:"number"`
	// Version is the transaction that last altered the column.
	Version   uint64 `json:"version"`
	Type      uint64 `json:"type,omitempty"`
	Modifier  uint64 `json:"modifier,omitempty"` // as the log has it: 32 bits without a sign
	Generated bool   `json:"generated,omitempty"`
	// Virtual says that it is generated when it is read. A new expression then changes its values without a rewrite.
	Virtual bool `json:"virtual,omitempty"`
}

// Timeline identifies a timeline. pg_upgrade makes a new system, which numbers its timelines from 1.
type Timeline struct {
	System string `json:"system"`
	Number uint64 `json:"number"`
}

// Publishing identifies the rows of the catalog that publish a table. It is zero in the positions of earlier releases.
type Publishing struct {
	// OID is that of the publication, and Version the transaction that has last altered its row.
	OID     uint64 `json:"oid,omitempty"`
	Version uint64 `json:"version,omitempty"`
	// Settings has the parts of that row which do not affect which changes are published: the owner, and whether generated
	// columns are published.
	Settings string `json:"settings,omitempty"`
	// Entries has the pgCover.entries of the table, or else of each partition. It is empty for a publication of all tables.
	Entries map[uint64][]string `json:"entries,omitempty"`
	// Skipped says that changes are known to be missing.
	Skipped bool `json:"skipped,omitempty"`
}

// BlockProgress is the progress of a snapshot of a table without a key. Such a snapshot first reads the old rows, which
// are those written before the transaction Cut, in ranges of disk blocks. One transaction then checks by their checksum
// that they are unchanged, and reads the newer rows. See postgres/keyless.go. Snapshot.After has the number of the next
// block.
type BlockProgress struct {
	// Cut is the lowest ID of a transaction whose rows are not old. Any ID gives the right result.
	Cut uint32 `json:"cut"`
	// Sum is the sum of the hashes of the old rows read so far. Done says that all of them have been read.
	Sum  uint64 `json:"sum"`
	Done bool   `json:"done,omitempty"`
}

// mostKnown bounds RelationAges.Known. A relation that is forgotten counts as old, and so does any that was created before it.
const mostKnown = 1024

// RelationAges tells new tables and partitions from those that may have rows which the consumer has not got from the log. It relies on
// OIDs growing. After they have wrapped around, all relations count as old.
type RelationAges struct {
	// Newest is the highest OID of a relation at the job's start.
	Newest uint64 `json:"newest"`
	// Known has the newer relations that were captured before, or whose changes were passed over, in ascending order.
	Known []uint64 `json:"known,omitempty"`
}

// IsNew reports whether a relation was created after the job's start, and has not been passed to Know.
func (a RelationAges) IsNew(oid uint64) bool {
	_, known := slices.BinarySearch(a.Known, oid)
	return a.Newest != 0 && oid > a.Newest && !known
}

// Know makes a relation count as old from now on.
func (a *RelationAges) Know(oid uint64) {
	if !a.IsNew(oid) {
		return
	}
	at, _ := slices.BinarySearch(a.Known, oid)
	a.Known = slices.Insert(slices.Clone(a.Known), at, oid)
	if len(a.Known) > mostKnown {
		a.Newest, a.Known = a.Known[0], a.Known[1:]
	}
}

// History helps to decode rows that are older than a table's definition. The catalog is ahead of the log, so the rows
// that were logged before the LSN Until may still have other columns.
type History struct {
	Until uint64 `json:"until"`
	// Former has the numbers of the columns that were renamed or dropped, by their old names.
	Former map[string]uint64 `json:"former,omitempty"`
	// Columns is the highest number of a column that all such rows have.
	Columns uint64 `json:"columns"`
	// These are for CaptureConfig.Log: the partitions that the table has lost, and the numbers of the captured columns that were dropped.
	Partitions []uint64 `json:"partitions,omitempty"`
	Dropped    []uint64 `json:"dropped,omitempty"`
}

// TypeVersion identifies the definition of an enum or a composite type. Parts is the number of an enum's labels, or 1
// for a composite type, and Hash is a hash of those parts. See postgres/types.go.
type TypeVersion struct {
	Parts int    `json:"parts"`
	Hash  uint64 `json:"hash"`
}

// Visibility is the set of transactions that a query has seen: all before Next, except the Running ones. A standby does not list its
// running transactions, so there it is those that have committed before the LSN Replayed.
type Visibility struct {
	Next     uint32   `json:"next"`
	Running  []uint32 `json:"running,omitempty"`
	Replayed uint64   `json:"replayed,omitempty"`
}

// Sees takes a transaction's ID and the LSN of its commit record. It compares IDs as the server does, modulo 2^32.
func (v *Visibility) Sees(xid uint32, commit uint64) bool {
	if v.Replayed != 0 {
		return commit < v.Replayed
	}
	return int32(xid-v.Next) < 0 && !slices.Contains(v.Running, xid)
}

func (v *Visibility) equal(w *Visibility) bool {
	return v.Next == w.Next && v.Replayed == w.Replayed && slices.Equal(v.Running, w.Running)
}
