package replica

import (
	"encoding/binary"
	"encoding/json"
	"io"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Name names a table of the sink. Except for Iceberg, Database may be empty or have two parts.
type Name struct {
	Database string `json:"Database"`
	Table    string `json:"Table"`
}

func (n Name) String() string {
	if n.Database == "" {
		return n.Table
	}
	return n.Database + "." + n.Table
}

// Table describes a table of the source at one point of the stream. It is never modified.
type Table struct {
	// ID stays the same when the table is renamed. Source is its name, for messages.
	ID      uint64   `json:"ID"`
	Source  string   `json:"Source"`
	Targets []Name   `json:"Targets"`
	Columns []Column `json:"Columns"`
	// Key has indexes in Columns. A table without a key may have equal rows.
	Key []int `json:"Key"`
	// Partitioning and Properties take precedence over those of Options.
	Partitioning []string          `json:"Partitioning"`
	Properties   map[string]string `json:"Properties"`
	// SoftDeletes says that its transform keeps the rows that the source deletes.
	SoftDeletes bool `json:"SoftDeletes,omitempty" weiradded:"0.6"`
	// Owner identifies the source table and its transform across jobs; see Existing. It is empty unless the targets are mirrors.
	Owner string `json:"Owner,omitempty" weiradded:"0.6"`
}

// Column describes a column of a Table.
type Column struct {
	// ID stays the same when the column is renamed or gets another type. It is negative for a column that a transform has named.
	ID int `json:"ID"`
	types.Field
	// Native is the source's own type for a string, or for an array of them, if the target has that type too. It is empty otherwise.
	Native string `json:"Native,omitempty" weiradded:"0.6"`
	// Initial is for an added column: one row with the value that it has in older rows, encoded by column.Codec. It is nil for NULL.
	Initial []byte `json:"Initial"`
}

// Types returns the types of the columns.
func (t *Table) Types() []types.Type {
	all := make([]types.Type, len(t.Columns))
	for i, c := range t.Columns {
		all[i] = c.Type
	}
	return all
}

// Kind says what a Batch reports.
type Kind uint8

const (
	// Rows has inserts, upserts and deletes. A delete may have only its key. In a table without a key it has the whole row, and removes
	// one that is equal.
	Rows Kind = 0
	// Schema precedes the first rows of a table in each attempt, and the first rows after a change.
	Schema Kind = 1
	// Truncate says that all rows were removed.
	Truncate Kind = 2
	// Reload voids all rows, because a new snapshot follows. An archive keeps them, unless the batch is Requested.
	Reload Kind = 3
	// Drop is the last batch of a table, which was dropped or is no longer selected; see Batch.Gone.
	Drop Kind = 4
	// SnapshotEnd follows the last row of a snapshot of the table. After a Reload, the sink now has a row for each of the source's.
	SnapshotEnd Kind = 5
	// Halt says that an earlier operator has stopped the table, so no SnapshotEnd will follow. Its Table has only ID and Source. Only a
	// sink that is a TargetReader gets it.
	Halt Kind = 6

	// The following kinds are only for a Log that Corrects. Their Table has only its ID.

	// CaughtUp says that the rows since the last Reload, applied by key, give the table as it is at this place of the source's log.
	CaughtUp Kind = 20
	// Uncopied says that the table may have changed without a logged change, and that no complete copy follows.
	Uncopied Kind = 21
)

// Batch is some rows of a table, or a change of it. The memory of its rows is never modified or reused, so a sink may keep it.
type Batch struct {
	Kind Kind
	// Gone is set in a Drop if the source is certain that the table was dropped. Without that, no sink may delete its rows.
	Gone bool
	// Group is set in the Reloads that a user has requested. Those of tables that share targets have the same, and follow each other
	// directly.
	Group string
	Table *Table
	Rows  column.Batch
	// Spared are the targets that must not apply the rows. These are then deletes of keys whose rows there come from other tables.
	Spared []Name
	// Origin is that of all rows. It is nil unless the sink has asked the source for it.
	Origin *Origin `weiradded:"0.6"`
	// These are for a Log that Corrects. Copied marks the rows of a snapshot that follows a Reload. ByKey is set in the Reload of a table
	// whose old rows never equal the new rows before them, because its transform adds values such as the time.
	// Incomplete is set in a Reload if the targets may rightly have rows that no copy will bring.
	Copied, ByKey, Incomplete bool `weiradded:"0.6"`
}

// Origin says where rows come from. It is never modified.
type Origin struct {
	Snapshot bool `json:"Snapshot,omitempty"`
	// Time is that of the commit in the source, and 0 for the rows of a snapshot.
	Time        flow.Time `json:"Time,omitempty"`
	Transaction string    `json:"Transaction,omitempty"`
	// Position has the members of a JSON object that locate the change in the log, each after a comma.
	Position string `json:"Position,omitempty"`
}

// RowCount implements operators.Bundle.
func (b *Batch) RowCount() int { return max(1, b.Rows.RowCount()) }

// ChangeTimed implements operators.ChangeTimed.
func (*Batch) ChangeTimed() {}

// Cut implements operators.Bundle.
func (b *Batch) Cut(from, to int) any {
	part := *b
	if b.Kind == Rows {
		part.Rows = *b.Rows.Cut(from, to).(*column.Batch)
	}
	return &part
}

// NextCut implements operators.CutLimiter.
func (b *Batch) NextCut(row int) int {
	if b.Kind != Rows {
		return row
	}
	return b.Rows.NextCut(row)
}

// Codec encodes a Batch. It is only needed where operators are not chained.
type Codec struct{}

// goneBit marks the kind of a Batch that has Gone.
const goneBit = 0x80

// header is the part of a Batch that is encoded as JSON.
type header struct {
	*Table
	Spared     []Name  `json:"Spared,omitempty"`
	Origin     *Origin `json:"Origin,omitempty"`
	Copied     bool    `json:"Copied,omitempty"`
	ByKey      bool    `json:"ByKey,omitempty"`
	Incomplete bool    `json:"Incomplete,omitempty"`
}

// Fingerprint implements flow.Codec.
func (Codec) Fingerprint() string { return "replica.Batch/1" }

// Append implements flow.Codec.
func (Codec) Append(buf []byte, b *Batch) ([]byte, error) {
	table, err := json.Marshal(header{b.Table, b.Spared, b.Origin, b.Copied, b.ByKey, b.Incomplete})
	if err != nil {
		return buf, err
	}
	kind := byte(b.Kind)
	if b.Gone {
		kind |= goneBit
	}
	return column.Codec{}.Append(AppendText(AppendText(append(buf, kind), string(table)), b.Group), &b.Rows)
}

// Read implements flow.Codec.
func (Codec) Read(buf []byte, b *Batch) ([]byte, error) {
	if len(buf) == 0 {
		return nil, io.ErrUnexpectedEOF
	}
	*b = Batch{Kind: Kind(buf[0] &^ goneBit), Gone: buf[0]&goneBit != 0}
	table, buf, err := ReadText(buf[1:])
	if err == nil {
		var h header
		err = json.Unmarshal([]byte(table), &h)
		b.Table, b.Spared, b.Origin, b.Copied, b.ByKey, b.Incomplete = h.Table, h.Spared, h.Origin, h.Copied, h.ByKey, h.Incomplete
	}
	if err == nil {
		b.Group, buf, err = ReadText(buf)
	}
	if err != nil {
		return nil, err
	}
	return column.Codec{}.Read(buf, &b.Rows)
}

// AppendText appends a string with its length.
func AppendText(buf []byte, text string) []byte {
	return append(binary.AppendUvarint(buf, uint64(len(text))), text...)
}

// ReadText reverses AppendText.
func ReadText(buf []byte) (text string, rest []byte, err error) {
	n, width := binary.Uvarint(buf)
	if width <= 0 || n > uint64(len(buf)-width) {
		return "", nil, io.ErrUnexpectedEOF
	}
	return string(buf[width : width+int(n)]), buf[width+int(n):], nil
}

// Single is the option of an operator that has one subtask whatever the job's parallelism, because it needs the whole stream in order.
func Single(n *jobgraph.Node) { n.Parallelism, n.Fixed = 1, true }
