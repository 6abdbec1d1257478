package table

import (
	"unsafe"

	"github.com/weirstream/weir/connectors/format/parquet"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

// parquetBatches reads the wanted columns of a Parquet file without making records of them.
type parquetBatches struct {
	source  *fileSource
	file    *parquet.File
	reader  *parquet.VectorReader
	vectors []parquet.Vector

	// The columns that the reader does not decode go from the fields of its struct to rows.
	others  []int
	offsets []uintptr
	setters []parquetSetter
	rows    *formats.Rows
}

// parquetBatches returns nil if file is nil. With lends, each batch overwrites the previous one.
func (s *fileSource) parquetBatches(file *parquet.File, lends bool) connector.BatchReader {
	if file == nil {
		return nil
	}
	p := &parquetBatches{source: s, file: file, vectors: make([]parquet.Vector, len(s.wanted))}
	p.reader = file.Vectors(connector.TypesOf(s.wanted))
	if lends {
		p.reader.ReuseVectors()
	}
	var ts []types.Type
	for i, f := range s.wanted {
		if !p.reader.Decodes(i) {
			p.others, ts = append(p.others, i), append(ts, f.Type)
		}
	}
	p.rows = formats.NewRows(ts)
	for c, i := range p.others {
		p.offsets = append(p.offsets, parquetRow(s.wanted, "").Field(i).Offset)
		p.setters = append(p.setters, newParquetSetter(p.rows, c, ts[c], s.parquetZone))
	}
	return p.read
}

func (p *parquetBatches) read(limit int) (b column.Batch, first int64) {
	first = p.file.Row() + 1
	b.N = p.reader.Read(limit, p.vectors, p.addOthers)
	if b.N == 0 {
		p.rows.Undo(0)
		return b, 0
	}
	b.Columns = make([]column.Column, len(p.vectors))
	for i, v := range p.vectors {
		b.Columns[i] = column.Column(v)
		if t, zone := p.source.wanted[i].Type, p.source.parquetZone; zone != nil && t.IsTimestamp() {
			for row, instant := range v.Ints {
				v.Ints[row] = t.Local(instant, zone)
			}
		}
	}
	if len(p.others) == 0 {
		return b, first
	}
	for c, values := range p.rows.Take().Columns {
		b.Columns[p.others[c]] = values
	}
	return b, first
}

func (p *parquetBatches) addOthers(row unsafe.Pointer) error {
	p.rows.Begin(operators.Insert)
	for c, set := range p.setters {
		if err := set(unsafe.Add(row, p.offsets[c])); err != nil {
			return err
		}
	}
	return nil
}
