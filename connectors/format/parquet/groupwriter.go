package parquet

import (
	"bufio"
	"encoding/binary"
	"io"
	"slices"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

const fileMagic = "PAR1"

// groupWriter writes the row groups, the page index and the footer of an IDWriter.
type groupWriter struct {
	to      *bufio.Writer
	offset  int64
	encoder pageEncoder
	columns []*chunkWriter
	rows    int64 // of the open row group
	footer  format.FileMetaData
	// The page index follows all row groups.
	columnIndexes, offsetIndexes []pendingIndex
}

// pendingIndex is a part of the page index, with the fields of the footer that locate it.
type pendingIndex struct {
	index  any
	offset *int64
	length *int32
}

func newGroupWriter(to io.Writer, root parquet.Node, codec compress.Codec) *groupWriter {
	w := &groupWriter{to: bufio.NewWriterSize(to, pageBytes), encoder: pageEncoder{codec: codec}}
	w.footer = format.FileMetaData{Version: 2, CreatedBy: "weir version 1(build )"} // as the library spells it in the other files
	w.footer.Schema = []format.SchemaElement{{Name: "table", NumChildren: thrift.New(int32(len(root.Fields())))}}
	for _, f := range root.Fields() {
		w.declare(f, nil, levels{})
	}
	w.write([]byte(fileMagic))
	return w
}

// declare adds a field to the schema, and a column for each of its leaves. path and most are those of its parent.
func (w *groupWriter) declare(f parquet.Field, path []string, most levels) {
	t, repetition := f.Type(), format.Required
	if f.Repeated() {
		repetition, most = format.Repeated, levels{repetition: most.repetition + 1, definition: most.definition + 1}
	} else if f.Optional() {
		repetition, most.definition = format.Optional, most.definition+1
	}
	path = append(slices.Clip(path), f.Name())
	e := format.SchemaElement{Name: f.Name(), FieldID: int32(f.ID()), RepetitionType: thrift.New(repetition)}
	if t.LogicalType() != nil {
		e.LogicalType = *t.LogicalType()
	}
	if t.ConvertedType() != nil {
		e.ConvertedType = thrift.New(*t.ConvertedType())
	}
	if d, ok := logical(t).(*format.DecimalType); ok {
		e.Precision, e.Scale = thrift.New(d.Precision), thrift.New(d.Scale)
	}
	if !f.Leaf() {
		e.NumChildren = thrift.New(int32(len(f.Fields())))
		w.footer.Schema = append(w.footer.Schema, e)
		for _, child := range f.Fields() {
			w.declare(child, path, most)
		}
		return
	}
	e.Type = thrift.New(*t.PhysicalType())
	if t.Kind() == parquet.FixedLenByteArray {
		e.TypeLength = thrift.New(int32(t.Length()))
	}
	w.footer.Schema, w.footer.ColumnOrders = append(w.footer.Schema, e), append(w.footer.ColumnOrders, *t.ColumnOrder())
	w.columns = append(w.columns, &chunkWriter{leaf: t, path: path, most: most})
}

func (w *groupWriter) write(b []byte) {
	_, _ = w.to.Write(b) // Flush returns the error
	w.offset += int64(len(b))
}

// openBytes estimates the size of the open row group.
func (w *groupWriter) openBytes() (n int64) {
	for _, c := range w.columns {
		n += c.meta.TotalCompressedSize + int64(c.openBytes())
	}
	return n
}

func (w *groupWriter) endGroup() error {
	if w.rows == 0 {
		return nil
	}
	g := format.RowGroup{
		Columns: make([]format.ColumnChunk, len(w.columns)), NumRows: w.rows, FileOffset: w.offset, Ordinal: int16(len(w.footer.RowGroups)),
	}
	for i, c := range w.columns {
		if err := c.endPage(&w.encoder, w.rows); err != nil {
			return err
		}
		done, to := c.endChunk(w.encoder.codec.CompressionCodec(), w.offset), &g.Columns[i]
		for _, page := range done.pages {
			w.write(page)
		}
		to.MetaData, g.TotalByteSize = done.meta, g.TotalByteSize+done.meta.TotalUncompressedSize
		if !done.hasNaN {
			w.columnIndexes = append(w.columnIndexes, pendingIndex{new(done.index.ColumnIndex()), &to.ColumnIndexOffset, &to.ColumnIndexLength})
		}
		offsets := &format.OffsetIndex{PageLocations: done.locations}
		w.offsetIndexes = append(w.offsetIndexes, pendingIndex{offsets, &to.OffsetIndexOffset, &to.OffsetIndexLength})
	}
	g.TotalCompressedSize = w.offset - g.FileOffset
	w.footer.RowGroups, w.footer.NumRows, w.rows = append(w.footer.RowGroups, g), w.footer.NumRows+w.rows, 0
	return w.to.Flush()
}

func (w *groupWriter) close() error {
	if err := w.endGroup(); err != nil {
		return err
	}
	for _, p := range slices.Concat(w.columnIndexes, w.offsetIndexes) {
		encoded, err := thrift.Marshal(new(thrift.CompactProtocol), p.index)
		if err != nil {
			return err
		}
		*p.offset, *p.length = w.offset, int32(len(encoded))
		w.write(encoded)
	}
	footer, err := thrift.Marshal(new(thrift.CompactProtocol), &w.footer)
	if err != nil {
		return err
	}
	w.write(append(binary.LittleEndian.AppendUint32(footer, uint32(len(footer))), fileMagic...))
	return w.to.Flush()
}
