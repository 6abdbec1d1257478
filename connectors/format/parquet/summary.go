package parquet

import (
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"math/big"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"
)

// Summary adds up what the footers of some files say about their rows. It is an estimate: writers may leave statistics out.
type Summary struct {
	Rows int64
	// Columns has the top-level columns that are not nested, by name.
	Columns map[string]*ColumnSummary
}

// ColumnSummary describes one column of a Summary.
type ColumnSummary struct {
	Nulls int64
	// Min and Max bound numbers, and dates in days since 1970. Min is above Max if no row group has them.
	Min, Max float64
	// Distinct is the most different values in one row group, and DistinctAmong the rows of that group. Both are 0 if no
	// row group says.
	Distinct, DistinctAmong int64
}

// Add reads the footer of a file that has size bytes.
func (s *Summary) Add(at io.ReaderAt, size int64) (err error) {
	defer survive(&err)
	file, err := parquet.OpenFile(at, size, parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true))
	if err != nil {
		return fmt.Errorf("not a complete Parquet file: %w", err)
	}
	if s.Rows += max(0, file.NumRows()); s.Columns == nil {
		s.Columns = map[string]*ColumnSummary{}
	}
	for _, leaf := range file.Root().Columns() {
		if !leaf.Leaf() || leaf.Repeated() {
			continue
		}
		c := s.Columns[leaf.Name()]
		if c == nil {
			c = &ColumnSummary{Min: math.Inf(1), Max: math.Inf(-1)}
			s.Columns[leaf.Name()] = c
		}
		for _, group := range file.Metadata().RowGroups {
			stats := &group.Columns[leaf.Index()].MetaData.Statistics
			if c.Nulls += max(0, stats.NullCount); stats.DistinctCount > c.Distinct {
				c.Distinct, c.DistinctAmong = stats.DistinctCount, group.NumRows
			}
			if low, high := statisticOf(leaf.Type(), stats.MinValue), statisticOf(leaf.Type(), stats.MaxValue); low <= high {
				c.Min, c.Max = min(c.Min, low), max(c.Max, high)
			}
		}
	}
	return nil
}

// statisticOf decodes a minimum or a maximum. It returns NaN for one that is missing, or neither a number nor a date.
func statisticOf(t parquet.Type, b []byte) float64 {
	unit, decimal := 1.0, false
	switch l := logical(t).(type) {
	case *format.DecimalType:
		unit, decimal = math.Pow10(int(l.Scale)), true
	case nil, *format.IntType, *format.DateType:
	default:
		return math.NaN()
	}
	switch kind := t.Kind(); {
	case kind == parquet.Int32 && len(b) == 4:
		return float64(int32(binary.LittleEndian.Uint32(b))) / unit
	case kind == parquet.Int64 && len(b) == 8:
		return float64(int64(binary.LittleEndian.Uint64(b))) / unit
	case kind == parquet.Float && len(b) == 4:
		return float64(math.Float32frombits(binary.LittleEndian.Uint32(b)))
	case kind == parquet.Double && len(b) == 8:
		return math.Float64frombits(binary.LittleEndian.Uint64(b))
	case decimal && len(b) > 0: // big-endian two's complement
		n := new(big.Int).SetBytes(b)
		if b[0] >= 0x80 {
			n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
		}
		f, _ := n.Float64()
		return f / unit
	}
	return math.NaN()
}
