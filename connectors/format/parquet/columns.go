package parquet

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"
)

// Columns returns the names of a file's columns, and for each a type of CREATE TABLE that holds all its values.
func Columns(at io.ReaderAt, size int64) (names, sqlTypes []string, err error) {
	defer survive(&err)
	file, err := parquet.OpenFile(at, size, parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true))
	if err != nil {
		return nil, nil, fmt.Errorf("not a complete Parquet file: %w", err)
	}
	exact := spelling{func(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }, exactLeaf}
	for _, c := range file.Root().Columns() {
		names, sqlTypes = append(names, c.Name()), append(sqlTypes, exact.describe(c, false))
	}
	return names, sqlTypes, nil
}

var fractionDigits = map[time.Duration]int{time.Millisecond: 3, time.Microsecond: 6, time.Nanosecond: 9}

func exactLeaf(t parquet.Type) string {
	switch l := logical(t).(type) {
	case *format.TimeType:
		return fmt.Sprintf("TIME(%d)", fractionDigits[unitOf(l)])
	case *format.TimestampType:
		name := "TIMESTAMP"
		if l.IsAdjustedToUTC {
			name = "TIMESTAMP_LTZ"
		}
		return fmt.Sprintf("%s(%d)", name, fractionDigits[unitOf(&format.TimeType{Unit: l.Unit})])
	case *format.IntType:
		if !l.IsSigned && l.BitWidth == 64 {
			return "DECIMAL(20, 0)"
		} else if !l.IsSigned && l.BitWidth == 32 {
			return "BIGINT"
		}
	}
	return describeLeaf(t)
}
