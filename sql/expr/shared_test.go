package expr

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/column"
)

// Kernels that share work over a batch give what each gives alone for a single row.
func TestSharedKernelsEqualSingleRows(t *testing.T) {
	scope, b := clicks()
	env := &Env{Shared: &Shared{}}
	var all []Expr
	var kernels []Kernel
	for _, text := range append([]string{
		"CASE WHEN i > 50000 THEN UPPER(maybe) WHEN UPPER(maybe) > 'A' THEN UPPER(maybe) || '!' END", "UPPER(maybe)",
		"CASE WHEN u < 0.5 THEN JSON_VALUE(doc, '$.load_ms') END", "JSON_QUERY(doc, '$.experiment')", "JSON_VALUE(doc, '$.experiment.id')",
		"JSON_VALUE(maybe, '$.a')", "JSON_EXISTS(maybe, '$.b')", "REGEXP_EXTRACT(agent, 'Edg/(1.3)', 1)", "REGEXP(NULLIF(kind, 'buy'), 'r')",
		"CASE WHEN u < 0.5 THEN REGEXP_EXTRACT(maybe, '(a.)(b)?(1+)', 2) END", "REGEXP(maybe, '(a.)(b)?(1+)')",
		"REGEXP_EXTRACT(maybe, '(a.)(b)?(1+)', MOD(i, 6) - 1)", "REGEXP_SUBSTR(id, '(a.)(b)?(1+)')", "REGEXP_SUBSTR(agent, 'Edg/(1.3)')",
		"JSON_ARRAY(i, JSON_ARRAY(1))", "JSON_ARRAY(i, CAST('[1]' AS STRING))",
		"i + 1 BETWEEN 5 AND 50000", "i / 2 BETWEEN 5 AND 50000", "LOWER(NULLIF(kind, 'cart'))",
		"ARRAY_CONTAINS(CAST(ARRAY['buy, cart'] AS ARRAY<STRING>), kind)", "ARRAY_CONTAINS(CAST(ARRAY['buy', 'cart'] AS ARRAY<STRING>), kind)",
	}, typicalCalls(t)...) {
		if e := mustBind(t, text, scope); IsDeterministic(e) {
			all, kernels = append(all, e), append(kernels, Compile(e, env))
		}
	}
	for _, rows := range [][]int32{column.All(b.N)[:200], column.All(b.N)[50:150]} {
		env.Shared.NextBatch()
		results := make([]*column.Column, len(all))
		for k, kernel := range kernels {
			results[k] = kernel(b, rows)
		}
		for k, e := range all {
			alone := Compile(e, nil)
			for _, r := range rows {
				got, want := results[k].Value(e.Type(), int(r)), alone(b, []int32{r}).Value(e.Type(), int(r))
				if !reflect.DeepEqual(got, want) {
					t.Fatalf("%s in row %d is %v, want %v", e, r, got, want)
				}
			}
		}
		for k := range b.Columns { // the next batch has other values in the same places
			slices.Reverse(b.Columns[k].Texts)
		}
	}
}

func FuzzPartEqualsSplit(f *testing.F) {
	for n := range uint8(12) {
		f.Add("https://a/.//b\xaf/größe/////0/", byte('/'), n)
	}
	f.Fuzz(func(t *testing.T, s string, separator byte, n uint8) {
		var r row
		by := string([]byte{separator})
		got, parts := part(&r, s, by, int64(n)), strings.Split(s, by)
		if r.null != (s == "" || int(n) >= len(parts)) || !r.null && got != parts[n] {
			t.Errorf("part %d of %q is %q, null %v", n, s, got, r.null)
		}
	})
}
