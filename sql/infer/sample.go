package infer

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/orderedjson"
	"github.com/weirstream/weir/sql/types"
)

// Sample collects records of one format. The zero value is empty.
type Sample struct {
	root shape
	// Format is the one that the user has chosen, or "".
	Format string
	// OnlySQLTimes keeps cells with a T or an offset as strings. CSV without a header cannot read them as timestamps.
	OnlySQLTimes bool
	// Records counts the records that were added, and Skipped those that could not be parsed.
	Records, Skipped int
}

// AddJSON adds the objects in data, including those of an array.
func (s *Sample) AddJSON(data []byte) {
	for len(bytes.TrimSpace(data)) > 0 {
		v, rest, err := orderedjson.Parse(data)
		records, isArray := v.([]any)
		if data = rest; !isArray {
			records = []any{v}
		}
		if err != nil || slices.ContainsFunc(records, func(v any) bool { _, ok := v.(orderedjson.Object); return !ok }) {
			s.Skipped++
			return
		}
		for _, record := range records {
			s.root.add(record)
			s.Records++
		}
	}
}

// AddCells adds a record of CSV. decimal is the decimal separator.
func (s *Sample) AddCells(names, cells []string, decimal byte) {
	if len(cells) != len(names) {
		s.Skipped++
		return
	}
	var record orderedjson.Object
	for i, name := range names {
		record.Set(name, cellValue(cells[i], decimal))
	}
	s.root.add(record)
	s.Records++
}

// number has no leading zeros or plus signs, which postal codes and phone numbers must keep.
var number = regexp.MustCompile(`^-?(0|[1-9]\d*)(\.\d+)?([eE][-+]?\d{1,2})?$`)

// IsValue reports whether a cell of CSV has another type than STRING, so that it is hardly the name of a column.
func IsValue(cell string) bool { return number.MatchString(cell) || temporal.MatchString(cell) }

func cellValue(text string, decimal byte) any {
	digits := strings.Replace(text, string(decimal), ".", 1)
	switch {
	case text == "":
		return nil
	case strings.EqualFold(text, "true"), strings.EqualFold(text, "false"):
		return true
	case number.MatchString(digits) && (decimal == '.' || !strings.Contains(text, ".")):
		return json.Number(digits)
	}
	return text
}

// Table returns the columns that hold all records, with the options of the format, which is json or csv.
func (s *Sample) Table(formatName string) (*Table, error) {
	t := &Table{Options: map[string]string{"format": formatName}, Notes: []string{fmt.Sprintf("Records sampled: %d.", s.Records)}}
	if s.Skipped > 0 {
		t.Notes = append(t.Notes, fmt.Sprintf("Records skipped as malformed: %d. See the option 'scan.on-error'.", s.Skipped))
	}
	row := &s.root
	if changed := row.debeziumRow(); changed != nil && s.Format != "json" {
		row, t.Options["format"] = changed, "debezium-json"
	}
	for _, name := range row.names {
		if name == "" {
			t.Notes = append(t.Notes, "A field without a name is omitted.")
			continue
		}
		sqlType, note := row.fields[name].sqlType()
		if s.OnlySQLTimes && row.fields[name].iso {
			sqlType, note = types.Of(types.Varchar), "a timestamp, which needs 'csv.timestamp-pattern'"
		}
		t.Columns = append(t.Columns, Column{name, sqlType.String(), note})
	}
	if t.Columns == nil {
		return nil, fmt.Errorf("the sample has no %s record with a field", strings.ToUpper(formatName))
	}
	if formatName == "json" && row.needsRFC3339() {
		t.Options[t.Options["format"]+".timestamp-format.standard"] = "RFC-3339"
	}
	return t, nil
}

// debeziumRow returns the shape of the rows if s is that of Debezium's events, and otherwise nil.
func (s *shape) debeziumRow() *shape {
	if s.fields["before"] == nil || s.fields["after"] == nil || s.fields["op"] == nil || s.fields["source"] == nil {
		return nil
	}
	row := new(shape)
	row.merge(s.fields["after"])
	if row.merge(s.fields["before"]); row.kinds != objects {
		return nil
	}
	return row
}
