package iceberg

import (
	"encoding/binary"
	"io"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/stream"
)

// WriteTables is the sink of package pipeline. It keeps many tables of a catalog equal to those of a source, exactly once, and creates
// and alters them as needed. It writes position deletes, and commits one snapshot for each table that has changed in a checkpoint.
//
// in must come from one subtask. Of c it uses the table's catalog, SkipLostCommits and UncertainCommits.
func WriteTables(in stream.Stream[replica.Batch], c SinkConfig, o replica.Options) {
	sink := &tablesSink{catalog: c.Table.Catalog, postpones: !o.Bounded, config: SinkConfig{
		Properties: o.Properties, SkipLostCommits: c.SkipLostCommits, UncertainCommits: c.UncertainCommits,
	}}
	sink.isolates = !o.Bounded && o.Behavior != replica.Exception
	pieces := stream.AddOperator[piece]("iceberg-schemas", []stream.OperatorInput{stream.AsOperatorInput(in, nil)}, func(n *jobgraph.Node) {
		n.New, n.Format = func() operators.Operator { return &distributor{sink: sink, options: o} }, "iceberg.targets/1"
	}, replica.Single, stream.UID(o.UID+"schemas"), stream.Name("Iceberg schemas"))
	pieces = pieces.WithCodec(pieceCodec{}).PartitionBy(writerOf)
	inputs := []stream.OperatorInput{stream.AsOperatorInput(pieces, nil)}
	parts := stream.AddOperator[commitPart]("iceberg-writer", inputs, func(n *jobgraph.Node) {
		n.New, n.Format = func() operators.Operator { return &indexedWriter{sink: sink} }, "iceberg.index/1"
	}, stream.UID(o.UID+"writer"), stream.Name("Iceberg writer"))
	parts.PartitionBy(committerOf).To(sink, stream.Parallelism(1), stream.UID(o.UID+"committer"), stream.Name(o.Name))
}

// Barriers never overtake the records of these partitionings, unless the operator after them is fixed at one subtask.
func writerOf(p *piece, n int) int     { return p.Subtask % n }
func committerOf(*commitPart, int) int { return 0 }

// pieceLayout says which fields the rows of a piece have. It travels as JSON.
type pieceLayout struct {
	Database string  `json:"database"`
	Name     string  `json:"name"`
	Fields   []field `json:"fields"`
	Key      []int   `json:"key,omitempty"` // indexes in Fields
	// Appends means that no row is deleted. Partial keeps the rows of other writers out of the index.
	Appends bool `json:"appends,omitempty"`
	Partial bool `json:"partial,omitempty"`
	// ValidText says that the sender checks the UTF-8 of the rows.
	ValidText bool `json:"validText,omitempty"`
	// Tally is set for the rows of a pipeline's table without a key.
	Tally tally `json:"tally,omitzero"`
	// Epoch is that of a pipeline's target.
	Epoch int `json:"epoch,omitempty"`
	// Mirror says that the target is no archive.
	Mirror bool `json:"mirror,omitempty"`
}

// pieceKind says what a piece has.
type pieceKind uint8

const (
	rowsPiece     pieceKind = 0
	truncatePiece pieceKind = 1
	schemaPiece   pieceKind = 2
	// The pieces between these two are a new copy of the table.
	copyPiece pieceKind = 3
	endPiece  pieceKind = 4
)

// keySeparator may follow the UUID in piece.Table, with a text that tells several indexes of that table apart.
const keySeparator = "/"

// piece is the rows of one table for one writer, or a change of that table, which all writers get.
type piece struct {
	Kind                 pieceKind
	Subtask, Parallelism int
	Table                string // names its index: its UUID, and see keySeparator
	Binding              string
	Change               string // a schemaChange as JSON
	Rows                 column.Batch
}

// RowCount implements operators.Bundle.
func (p *piece) RowCount() int { return max(1, p.Rows.RowCount()) }

// Cut implements operators.Bundle.
func (p *piece) Cut(from, to int) any {
	part := *p
	if p.Kind == rowsPiece {
		part.Rows = *p.Rows.Cut(from, to).(*column.Batch)
	}
	return &part
}

type pieceCodec struct{}

func (pieceCodec) Fingerprint() string { return "iceberg.piece/1" }

func (pieceCodec) Append(buf []byte, p *piece) ([]byte, error) {
	buf = binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint16(append(buf, byte(p.Kind)), uint16(p.Subtask)), uint16(p.Parallelism))
	for _, text := range []string{p.Table, p.Binding, p.Change} {
		buf = replica.AppendText(buf, text)
	}
	return column.Codec{}.Append(buf, &p.Rows)
}

func (pieceCodec) Read(buf []byte, p *piece) (_ []byte, err error) {
	const header = 5
	if len(buf) < header {
		return nil, io.ErrUnexpectedEOF
	}
	*p = piece{Kind: pieceKind(buf[0]), Subtask: int(binary.BigEndian.Uint16(buf[1:])), Parallelism: int(binary.BigEndian.Uint16(buf[3:]))}
	buf = buf[header:]
	for _, text := range []*string{&p.Table, &p.Binding, &p.Change} {
		if *text, buf, err = replica.ReadText(buf); err != nil {
			return nil, err
		}
	}
	return column.Codec{}.Read(buf, &p.Rows)
}
