package table

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/format/avro"
	"github.com/weirstream/weir/connectors/format/parquet"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// fileRow is a row on its way to a file. One writer uses one for all its rows.
type fileRow struct {
	batch  *column.Batch
	stored *column.Batch // its columns that the files have
	i      int

	// partition and folder are those of the last row: the next one is likely to have them too.
	partition []types.Value
	folder    string
}

// String stands for the row in errors.
func (r fileRow) String() string { return "a row of the table" }

func (f *filesystem) Write(w plan.Write) (*plan.Sink, error) {
	if w.Overwrite && !w.Bounded {
		return nil, errors.New("INSERT OVERWRITE needs a query that ends; SET 'execution.runtime-mode' = 'batch'")
	}
	var columns []types.Field
	var stored []int
	for i, c := range w.Columns {
		if c.Metadata != "" {
			return nil, fmt.Errorf("column %s: the metadata of files is not written", c.Name)
		}
		if columns = append(columns, types.Field{Name: c.Name, Type: c.Type}); !slices.Contains(f.partitions, c.Name) {
			stored = append(stored, i)
		}
	}
	encoding, err := f.encoding(without(columns, f.partitions))
	if err == nil {
		_, _, err = encoding.Start()
	}
	if err != nil {
		return nil, err
	}
	opts := slices.Clone(f.write)
	if len(f.partitions) > 0 {
		opts = append(opts, files.FolderBy(f.folderOf(columns)))
	}
	if w.Overwrite {
		opts = append(opts, files.Overwrite())
	}
	sink := connector.Scatter(files.EncodedSink(f.path, encoding, opts...), func(connectors.WriterContext) (func(*column.Batch, int, *fileRow) error, error) {
		partition, own := make([]types.Value, len(f.partitions)), make([]column.Column, len(stored))
		var narrow column.Batch
		return func(b *column.Batch, i int, r *fileRow) error {
			if r.batch, r.stored, r.i = b, b, i; len(partition) > 0 {
				narrow, r.stored, r.partition = *b, &narrow, partition
				connector.Narrow(&narrow, stored, own)
			}
			return nil
		}, nil
	})
	return &plan.Sink{Sink: sink, Parallelism: f.parallelism, Changelog: f.changelog()}, nil
}

type (
	rowEncoder = format.Encoder[fileRow]
	flusher    = func(buf []byte) ([]byte, error)
)

// encoding is how rows of these fields become files.
func (f *filesystem) encoding(fields []types.Field) (files.Encoding[fileRow], error) {
	e := files.Encoding[fileRow]{Ext: f.format.Name}
	end := func(buf []byte, _ int) []byte { return append(buf, '\n') }
	switch name := f.format.Name; {
	case name == "parquet":
		return parquetEncoding(fields, f.codec, f.parquetZone), nil
	case name == "avro":
		return avroEncoding(fields, f.codec, f.avroSchema)
	case f.format.Encoder == nil:
		return e, fmt.Errorf("the format '%s' is only read", name)
	case name == "protobuf":
		e.Ext = "pb"
		end = func(buf []byte, start int) []byte {
			return slices.Insert(buf, start, binary.AppendUvarint(nil, uint64(len(buf)-start))...)
		}
	case name == "csv":
		var err error
		if e.Header, err = f.csv.headerOf(fields); err != nil {
			return e, err
		}
	case strings.HasSuffix(name, "json"):
		e.Ext = "jsonl"
	}
	e.Start = func() (rowEncoder, flusher, error) {
		encode, err := f.format.Encoder(formats.Schema{Fields: fields})
		return func(buf []byte, r *fileRow) ([]byte, error) {
			out, err := encode(buf, r.stored, r.i)
			if err != nil {
				return buf, err
			}
			return end(out, len(buf)), nil
		}, nil, err
	}
	return e, nil
}

func parquetEncoding(fields []types.Field, codec string, zone *time.Location) files.Encoding[fileRow] {
	ts := connector.TypesOf(fields)
	shifts := zone != nil && zone != time.UTC && slices.ContainsFunc(ts, mayHaveTimestamps)
	return files.Encoding[fileRow]{Ext: "parquet", Whole: true, Start: func() (rowEncoder, flusher, error) {
		w, err := parquet.NewRowWriter(fields, codec)
		return func(buf []byte, r *fileRow) ([]byte, error) {
			if !shifts {
				return w.AppendFrom(buf, r.i, func(c int) *parquet.Vector { return (*parquet.Vector)(&r.stored.Columns[c]) },
					func(c int) types.Value { return r.stored.Columns[c].Value(ts[c], r.i) })
			}
			row := r.stored.Values(ts, r.i)
			shiftTimestamps(types.Type{Kind: types.Row, Fields: fields}, row, types.Type.Instant, zone)
			return w.Append(buf, row)
		}, w.End, err
	}}
}

func mayHaveTimestamps(t types.Type) bool { return t.IsTimestamp() || t.Elem != nil || t.Fields != nil }

func avroEncoding(fields []types.Field, codec string, schemaOf func([]types.Field) (string, error)) (e files.Encoding[fileRow], err error) {
	schema, err := schemaOf(fields)
	if err != nil {
		return e, err
	}
	opts := []avro.Option{avro.Schema(schema), avro.Columns(fields)}
	first, err := avro.NewContainerWriter[avro.Row](codec, opts...)
	if err != nil {
		return e, err
	}
	return files.Encoding[fileRow]{Ext: "avro", Header: first.Header(), Start: func() (rowEncoder, flusher, error) {
		w, err := avro.NewContainerWriter[avro.Row](codec, opts...)
		encode := formats.AvroEncoder(fields, w.Append)
		return func(buf []byte, r *fileRow) ([]byte, error) { return encode(buf, r.stored, r.i) }, w.Flush, err
	}}, nil
}
