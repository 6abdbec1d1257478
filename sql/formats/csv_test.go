package formats

import (
	"strings"
	"testing"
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
