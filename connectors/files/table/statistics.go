package table

import (
	"bytes"
	"context"
	"errors"
	"io"

	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/connectors/format/parquet"
	"github.com/weirstream/weir/connectors/framing"
	"github.com/weirstream/weir/sql/connector"
)

const (
	// sampledFiles bounds the files that are opened for statistics. The others are assumed to be alike.
	sampledFiles = 16
	// sampledBytes is how much of a text file is read to measure its lines.
	sampledBytes = 64 << 10
	// packedFieldBytes is the assumed size of a value in a compressed or binary file.
	packedFieldBytes = 4
	// repeatsOfCategory is from how many rows per value on all row groups are assumed to have the same values.
	repeatsOfCategory = 10
)

// Statistics implements connector.StatisticsReporter, from the sizes of the files and the footers or first lines of some.
func (f *filesystem) Statistics(ctx context.Context) (connector.Statistics, error) {
	var summary parquet.Summary
	rows, visit := 0.0, summary.Add
	if f.format.Name != "parquet" {
		visit = func(at io.ReaderAt, size int64) error {
			n, err := f.estimateRows(at, size)
			rows += n
			return err
		}
	}
	total, sampled, err := files.Sample(ctx, f.path, sampledFiles, visit, f.read...)
	if err != nil || sampled == 0 {
		return connector.Statistics{}, err
	}
	scale := float64(total) / float64(sampled)
	s := connector.Statistics{Rows: int64((rows + float64(summary.Rows)) * scale), Columns: map[string]connector.ColumnStatistics{}}
	for name, from := range summary.Columns {
		c := connector.ColumnStatistics{Nulls: int64(float64(from.Nulls) * scale)}
		if from.Min <= from.Max {
			c.Range = &[2]float64{from.Min, from.Max}
		}
		if from.DistinctAmong == s.Rows || from.Distinct*repeatsOfCategory <= from.DistinctAmong {
			c.Distinct = from.Distinct
		}
		if c != (connector.ColumnStatistics{}) {
			s.Columns[name] = c
		}
	}
	return s, nil
}

// estimateRows estimates the records of a file that has no footer.
func (f *filesystem) estimateRows(at io.ReaderAt, size int64) (float64, error) {
	head := make([]byte, min(size, sampledBytes))
	if _, err := at.ReadAt(head, 0); err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	lines := bytes.Count(head, []byte{'\n'})
	if lines == 0 || f.format.Name == "avro" || f.format.Name == "protobuf" || framing.CompressionOf(head) != framing.Plain {
		return max(1, float64(size)/float64(packedFieldBytes*max(1, len(f.fields)))), nil
	}
	return float64(lines) * float64(size) / float64(len(head)), nil
}
