package capture

import "slices"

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
	// Toasts maps the OIDs of the table and its partitions to those of their TOAST tables. It omits those that the publication names.
	Toasts map[uint64]uint64 `json:"toasts,omitempty"`

	// Only Capture has these: the result of pgSignatureQuery, the number of columns including the dropped ones, and the OID of the
	// primary key's constraint.
	Signature  string `json:"signature,omitempty"`
	Numbers    uint64 `json:"numbers,omitempty"`
	PrimaryKey uint64 `json:"primaryKey,omitempty"`
	// PartitionFiles is for Capture too. It has the file number of each of Partitions.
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
	// Settings has the parts of that row which decide about no change: the owner, and whether generated columns are published.
	Settings string `json:"settings,omitempty"`
	// Entries has pgCover of package postgres.entries of the table, or else of each partition. It is empty for a publication of all tables.
	Entries map[uint64][]string `json:"entries,omitempty"`
	// Skipped says that changes are known to be missing.
	Skipped bool `json:"skipped,omitempty"`
}

// BlockProgress describes the old rows that were read of a table without a key. Snapshot.After has the number of the next block.
type BlockProgress struct {
	// Cut is the lowest ID of a transaction whose rows are not old. Any ID gives the right result.
	Cut uint32 `json:"cut"`
	// Sum adds up the rows' hashes.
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

func (a RelationAges) IsNew(oid uint64) bool {
	_, known := slices.BinarySearch(a.Known, oid)
	return a.Newest != 0 && oid > a.Newest && !known
}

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

// History says how rows that were logged before Until differ from a table's definition.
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

// TypeVersion identifies the definition of a type in a position.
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
