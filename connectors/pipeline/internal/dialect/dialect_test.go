package dialect

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/types"
)

// evaluate returns the text of an expression's value for the row that testdata/expressions.txt describes.
func evaluate(source string, zone *time.Location) (_ string, err error) {
	columns := []expr.Name{
		{Column: "n", Type: types.Of(types.Int)}, {Column: "s", Type: text}, {Column: "no_n", Type: types.Of(types.Int)},
		{Column: "no_s", Type: text}, {Column: "ts", Type: types.Type{Kind: types.Timestamp, Precision: 6}},
		{Column: "instant", Type: types.Type{Kind: types.TimestampLtz, Precision: 6}},
	}
	var row column.Builder
	for _, c := range columns {
		row.Types = append(row.Types, c.Type)
	}
	at := time.Date(2024, 3, 30, 23, 30, 0, 250_000_000, time.UTC)
	row.Row(operators.Insert, int64(7), "Weir dam", nil, nil, at.UnixMicro(), at.UnixMicro())
	parsed, err := parser.Expr(source)
	if err != nil {
		return "", err
	}
	e, err := expr.Bind(parsed, NewScope(columns, nil, zone))
	if err != nil {
		return "", err
	}
	defer expr.Recover(&err)
	result := expr.Compile(e, Env(expr.Env{Zone: zone, Now: func() time.Time { return at }}))(&row.Batch, column.All(1))
	if result.Null(0) {
		return "NULL", nil
	}
	return Text(e.Type(), result.Value(e.Type(), 0)), nil
}

func cases(t testing.TB) (all [][2]string) {
	file, err := os.ReadFile("testdata/expressions.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.SplitSeq(string(file), "\n") {
		if source, want, ok := strings.Cut(line, " => "); ok {
			all = append(all, [2]string{source, want})
		}
	}
	return all
}

func TestExpressions(t *testing.T) {
	zone, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range cases(t) {
		got, err := evaluate(c[0], zone)
		if message, fails := strings.CutPrefix(c[1], "error: "); fails && err != nil && strings.Contains(err.Error(), message) {
			continue
		}
		if err != nil || got != c[1] {
			t.Errorf("%s: got %s, %v; want %s", c[0], got, err, c[1])
		}
	}
}

func TestNestingIsBoundOnce(t *testing.T) {
	const depth = 40
	source := strings.Repeat("CAST(", depth) + "n" + strings.Repeat(" AS BIGINT)", depth)
	if got, err := evaluate(source, time.UTC); got != "7" {
		t.Errorf("got %s, %v", got, err)
	}
}

func FuzzExpression(f *testing.F) {
	for _, c := range cases(f) {
		f.Add(c[0])
	}
	f.Fuzz(func(_ *testing.T, source string) { evaluate(source, time.UTC) })
}
