package table

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/format/avro"
	"github.com/weirstream/weir/connectors/framing"
	"github.com/weirstream/weir/internal/bytescan"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// fileSource is what a query reads of a table's files. Columns that no file has are the same for all rows of one: partitions and
// metadata.
type fileSource struct {
	*filesystem
	columns   []plan.Column
	schema    formats.Schema
	wanted    []types.Field // those of schema.Wanted
	decoded   []int         // their columns
	constants []int
}

// fileMetadata are the metadata columns of files.
var fileMetadata = []string{"file.path", "file.name", "file.size", "file.modification-time"}

func (f *filesystem) source(columns []plan.Column) (connectors.Source[column.Batch], error) {
	s := &fileSource{filesystem: f, columns: columns, schema: formats.Schema{Fields: f.fields, Wanted: []int{}}}
	for i, c := range columns {
		switch at := connector.IndexOf(f.fields, c.Name); {
		case c.Metadata != "" && !slices.Contains(fileMetadata, c.Metadata):
			return nil, fmt.Errorf("files have no metadata '%s'; there are %s", c.Metadata, strings.Join(fileMetadata, ", "))
		case c.Metadata != "" || at < 0:
			s.constants = append(s.constants, i)
		default:
			s.schema.Wanted, s.decoded = append(s.schema.Wanted, at), append(s.decoded, i)
			s.wanted = append(s.wanted, types.Field{Name: c.Name, Type: c.Type})
		}
	}
	switch f.format.Name {
	case "parquet":
		return gatherFiles(s, s.parquetRecords)
	case "avro":
		return gatherFiles(s, s.avroRecords)
	}
	return gatherFiles(s, s.decodedRecords)
}

func gatherFiles[T any](s *fileSource, start func(connectors.ReaderContext, *formats.Rows) (connectors.Source[T], func(*T) error, error)) (connectors.Source[column.Batch], error) {
	g := connector.Gather[T]{Types: connector.TypesOf(s.wanted), Start: start, Open: func(split connectors.SplitReader[T]) (func(*column.Batch), error) {
		name, info := split.(files.Opened).File()
		if info == nil || len(s.constants) == 0 {
			return nil, nil
		}
		values := make([]types.Value, len(s.constants))
		for i, at := range s.constants {
			var err error
			if values[i], err = s.constant(s.columns[at], name, info); err != nil {
				return nil, connectors.Permanent(err)
			}
		}
		return func(b *column.Batch) { s.fill(b, values) }, nil
	}}
	for _, f := range s.wanted {
		g.Names = append(g.Names, f.Name)
	}
	g.Prefiltered = len(s.constants) == 0
	g.Batches = func(split connectors.SplitReader[T]) connector.BatchReader {
		return s.parquetBatches(files.ParquetFile(split), false)
	}
	g.LentBatches = func(split connectors.SplitReader[T]) connector.BatchReader {
		return s.parquetBatches(files.ParquetFile(split), true)
	}
	return g.Source()
}

func (s *fileSource) avroRecords(_ connectors.ReaderContext, rows *formats.Rows) (connectors.Source[avro.Row], func(*avro.Row) error, error) {
	add := func(r *avro.Row) error { return formats.AddAvroRow(rows, s.wanted, r) }
	return files.Avro[avro.Row](s.path, append([]files.Option{files.AvroOptions(avro.Columns(s.wanted))}, s.read...)...), add, nil
}

// decodedRecords reads the formats that messages have too. Their decoders append to rows.
func (s *fileSource) decodedRecords(_ connectors.ReaderContext, rows *formats.Rows) (src connectors.Source[struct{}], _ func(*struct{}) error, err error) {
	newDecoder := s.format.Decoder
	if s.format.Name == "csv" {
		newDecoder = formats.CSV(s.csv.CSVOptions).Decoder // with the options that only files have
	}
	decode, err := newDecoder(s.schema)
	opaque := rowFormat{s.format.Name, func(data []byte, _ *struct{}) (bool, error) {
		return true, rows.Checked(func() error { return decode(data, rows) })
	}}
	switch s.format.Name {
	case "csv":
		src = files.Texts(s.path, func(head *framing.Layout) (files.Text[struct{}], error) { return s.openCSV(head, decode, rows) }, s.read...)
	case "protobuf":
		src = files.Protobuf(s.path, opaque, s.read...)
	case "raw":
		src = files.Records(s.path, opaque, s.read...)
	default:
		src = files.Records(s.path, rowFormat{s.format.Name, textDecoder(decode, rows)}, s.read...)
	}
	return src, nil, err
}

var errCharset = errors.New("the line is not UTF-8: if the file is in a code page, name it, as in 'source.charset' = 'windows-1252'")

func textDecoder(decode formats.Decoder, rows *formats.Rows) format.Decoder[struct{}] {
	return func(data []byte, _ *struct{}) (bool, error) {
		if !bytescan.ValidUTF8(data) {
			return false, errCharset
		}
		return true, rows.Checked(func() error { return decode(data, rows) })
	}
}

// rowFormat hands the decoder of one reader to package files.
type rowFormat struct {
	name   string
	decode format.Decoder[struct{}]
}

func (f rowFormat) Name() string                               { return f.name }
func (f rowFormat) Check() error                               { return nil }
func (f rowFormat) Decoder() (format.Decoder[struct{}], error) { return f.decode, nil }
func (f rowFormat) Encoder() (format.Encoder[struct{}], error) { return nil, errors.ErrUnsupported }

// hiveNull stands for null in the folders that Hive, Spark and Arrow write.
const hiveNull = "__HIVE_DEFAULT_PARTITION__"

// constant is the value that a column has in all rows of a file.
func (f *filesystem) constant(c plan.Column, name string, info fs.FileInfo) (types.Value, error) {
	switch c.Metadata {
	case "file.path":
		return name, nil
	case "file.name":
		return filepath.Base(name), nil
	case "file.size":
		return info.Size(), nil
	case "file.modification-time":
		return c.Type.OfStd(info.ModTime()), nil
	}
	text, ok := partitionsIn(filepath.Dir(name))[c.Name]
	if !ok || text == f.null || text == hiveNull {
		return nil, nil
	}
	v, ok := formats.ParseText(c.Type, text)
	if !ok {
		return nil, fmt.Errorf("%s: partition column %s: cannot parse %q in the folder's name as %s", name, c.Name, text, c.Type.Nullable())
	}
	return v, nil
}

// fill gives a batch the columns that the format did not read, and brings them into order.
func (s *fileSource) fill(b *column.Batch, constants []types.Value) {
	columns := make([]column.Column, len(s.columns))
	for i, at := range s.decoded {
		columns[at] = b.Columns[i]
	}
	for i, at := range s.constants {
		columns[at] = repeat(s.columns[at].Type, constants[i], b.N)
	}
	b.Columns = columns
}

// repeat is a column of n equal values.
func repeat(t types.Type, v types.Value, n int) column.Column {
	var c column.Column
	c.Grow(t.Physical(), n)
	for i := range n {
		c.Set(t, i, v)
	}
	return c
}
