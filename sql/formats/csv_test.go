package formats

import (
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

func TestCSVReadingOptions(t *testing.T) {
	for _, c := range []struct {
		set                 func(o *CSVOptions)
		line, without, with string
	}{
		{func(o *CSVOptions) { o.TrimSpaces = true }, ` a , " b "`, `+I  a | " b "`, "+I a| b "},
		{func(o *CSVOptions) { o.EmptyStringAsNull = true }, ",b", "+I |b", "+I NULL|b"},
		{func(o *CSVOptions) { o.IgnoreTrailingUnmappable = true }, "a,b,c", "error", "+I a|b"},
		{func(o *CSVOptions) { o.RefuseTrailingComma = true }, "a,b,", "+I a|b", "error"},
		{func(o *CSVOptions) { o.IgnoreParseErrors = true }, "a", "error", "+I a|NULL"},
		{func(o *CSVOptions) { o.IgnoreParseErrors, o.FailOnMissingColumns = true, true }, "a", "error", ""},
	} {
		o := CSVDefaults()
		for _, want := range []string{c.without, c.with} {
			rows, err := read(t, CSV(o), schemaOf(t, "a STRING, b STRING"), c.line)
			if err != nil {
				rows = []string{"error"}
			}
			if got := strings.Join(rows, ";"); got != want {
				t.Errorf("%q with %+v is %q, want %q", c.line, o, got, want)
			}
			c.set(&o)
		}
	}
}

func TestErrorsOfFilesNameTheHeaderOption(t *testing.T) {
	o := CSVDefaults()
	o.InFile = true
	for line, want := range map[string]bool{"1,2,3": true, `"ID",other`: true, "x,2": false} {
		_, err := read(t, CSV(o), schemaOf(t, "id INT, n INT"), line)
		if err == nil || strings.Contains(err.Error(), "'csv.header'") != want {
			t.Errorf("%s: %v", line, err)
		}
	}
}

func BenchmarkCSV(b *testing.B) {
	line := []byte(`1047,2011,73.44,Apple,"https://www.nexmark.com/abc/item.htm?query=1","2025-01-01 00:00:01.123",NmZIYJwhjMYKPQKOhIZZ`)
	s := schemaOf(b, "auction BIGINT, bidder BIGINT, price DOUBLE, channel STRING, url STRING, `dateTime` TIMESTAMP(3), extra STRING")
	var ts []types.Type
	for _, c := range s.Fields {
		ts = append(ts, c.Type)
	}
	decode, _ := CSV(CSVDefaults()).Decoder(s)
	rows := NewRows(ts)
	for b.Loop() {
		if err := decode(line, rows); err != nil {
			b.Fatal(err)
		}
		if rows.Len() == column.BatchRows {
			rows.Take()
		}
	}
}

func TestTimePatterns(t *testing.T) {
	o, s := CSVDefaults(), schemaOf(t, "ts TIMESTAMP(3), ltz TIMESTAMP_LTZ(3), d DATE, t TIME")
	o.Times, _ = NewTimePatterns([]string{"yyyyMMddHHmmssSSS", "EEE d MMM yyyy['at' HH:mm]", "h:mm a"}, time.FixedZone("", 3600))
	for line, want := range map[string]string{
		"20240305101500123,Tue 5 Mar 2024at 10:15,Tue 5 Mar 2024,1:05 PM": "+I 2024-03-05 10:15:00.123|" +
			"2024-03-05 09:15:00.000|2024-03-05|13:05:00",
		"20240230101500123,,,": "error: does not match 'csv.timestamp-pattern'",
	} {
		expect(t, CSV(o), s, []string{line}, want)
		expectFile(t, o, s, "ts,ltz,d,t\n"+line+"\n", want)
	}
}
