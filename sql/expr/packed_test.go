package expr

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/jsontext"
	"github.com/weirstream/weir/sql/types"
)

// valueMaker makes random types and values.
type valueMaker struct{ *rand.Rand }

func (m valueMaker) text() string {
	parts := []string{"", "a", "b", "\x00", "attribute.", "\"\\\n\b\x1f", "größe", "\xff", ",", strings.Repeat("long ", 26)}
	return parts[m.IntN(len(parts))] + parts[m.IntN(len(parts))]
}

func (m valueMaker) anyType(depth int) types.Type {
	kinds := []types.Kind{types.Varchar, types.Varchar, types.BigInt, types.Double, types.Boolean, types.Varbinary, types.Decimal}
	if depth > 0 {
		kinds = append(kinds, types.Array, types.Map, types.Map, types.Row)
	}
	t := types.Of(kinds[m.IntN(len(kinds))])
	switch t.Kind {
	case types.Decimal:
		t.Precision, t.Scale = 18+m.IntN(2), m.IntN(10)
	case types.Array:
		t.Elem = new(m.anyType(depth - 1))
	case types.Map:
		t.Key, t.Elem = new(types.Of(types.Varchar)), new(m.anyType(depth-1))
	case types.Row:
		for i := range 1 + m.IntN(3) {
			t.Fields = append(t.Fields, types.Field{Name: m.text() + strconv.Itoa(i), Type: m.anyType(depth - 1)})
		}
	}
	return t
}

func (m valueMaker) list(t types.Type, n int) []types.Value {
	list := make([]types.Value, n)
	for i := range list {
		list[i] = m.value(t)
	}
	return list
}

func (m valueMaker) value(t types.Type) types.Value {
	if m.IntN(12) == 0 {
		return nil
	}
	switch n := int64(m.Uint64()) >> m.IntN(64); t.Kind {
	case types.BigInt:
		return n
	case types.Double:
		return float64(n) / math.Pow10(m.IntN(20))
	case types.Boolean:
		return n > 0
	case types.Decimal:
		return types.Of128(n % 1e18)
	case types.Array:
		return m.list(*t.Elem, m.IntN(4))
	case types.Map:
		entries := []types.Entry{}
		for range m.IntN(4) {
			entries = append(entries, types.Entry{Key: m.value(*t.Key), Value: m.value(*t.Elem)})
		}
		return entries
	case types.Row:
		var fields []types.Value
		for _, f := range t.Fields {
			fields = append(fields, m.value(f.Type))
		}
		return fields
	}
	return m.text()
}

// checkCalls evaluates each call on a row with the columns a, b and so on. It wants nil for a failure.
func checkCalls(t *testing.T, ts []types.Type, values []types.Value, want map[string]types.Value) {
	t.Helper()
	scope, b := &Scope{}, column.Builder{Types: ts}
	for i, of := range ts {
		scope.Columns = append(scope.Columns, Name{Column: string(rune('a' + i)), Type: of})
	}
	b.Row(0, values...)
	for text, want := range want {
		e := mustBind(t, text, scope)
		got, err := func() (_ types.Value, err error) {
			defer Recover(&err)
			return Compile(e, nil)(&b.Batch, column.All(1)).Value(e.Type(), 0), nil
		}()
		if !reflect.DeepEqual(got, want) || (err != nil) != (want == nil) {
			t.Fatalf("%s of %v:\n got %v (%v)\nwant %v", text, values, got, err, want)
		}
	}
}

func checkPackedFunctions(t *testing.T, seed uint64) {
	m, text := valueMaker{rand.New(rand.NewPCG(seed, 1))}, types.Of(types.Varchar)
	elem := m.anyType(2)
	mapType, list := types.Type{Kind: types.Map, Key: &text, Elem: &elem}, m.list(elem, []int{0, 1, 3, 5, 20, 127, 128}[seed%7])
	keys, pairs, entries, merged := []types.Value{}, []types.Value{}, []types.Entry{}, []types.Entry{}
	for i, v := range list {
		e := types.Entry{Key: m.text() + strings.Repeat(strconv.Itoa(i), int(seed%2)), Value: v}
		keys, pairs, entries = append(keys, e.Key), append(pairs, []types.Value{e.Key, v}), append(entries, e)
		if i := types.Find(text, merged, e.Key); i >= 0 {
			merged[i] = e
		} else {
			merged = append(merged, e)
		}
	}
	one, reversed, inOrder := m.value(elem), slices.Clone(list), slices.Clone(keys)
	slices.Reverse(reversed)
	slices.SortFunc(inOrder, func(a, b types.Value) int { return types.Compare(text, a, b) })
	document := func(t types.Type, v types.Value) types.Value {
		if tree, ok := jsontext.Of(t, v); ok {
			return string(jsontext.Append(nil, map[string]any{"z\"": tree, "k": nil}))
		}
		return nil
	}
	const object = `JSON_OBJECT('z"' VALUE %s, 'k' VALUE CAST(NULL AS INT))`
	checkCalls(t, []types.Type{arrayOf(elem), mapType, arrayOf(text), elem}, []types.Value{list, entries, keys, one}, map[string]types.Value{
		"ARRAY_REVERSE(a)":       reversed,
		"ARRAY_SLICE(a, 2, 4)":   list[min(1, len(list)):min(4, len(list))],
		"ARRAY_APPEND(c, 'x')":   append(slices.Clone(keys), "x"),
		"ARRAY_POSITION(c, 'a')": int64(slices.Index(keys, "a") + 1),
		"ARRAY_CONTAINS(a, d)":   slices.ContainsFunc(list, func(v types.Value) bool { return types.Equal(elem, v, one) }),
		"ARRAY_CONCAT(a, a)":     append(slices.Clone(list), list...),
		"CARDINALITY(b)":         int64(len(list)),
		"ARRAY_SORT(c)":          inOrder,
		"MAP_KEYS(b)":            keys,
		"MAP_VALUES(b)":          list,
		"MAP_ENTRIES(b)":         pairs,
		"MAP_FROM_ARRAYS(c, a)":  merged,
		fmt.Sprintf(object, "a"): document(arrayOf(elem), list),
		fmt.Sprintf(object, "b"): document(mapType, entries),
		fmt.Sprintf(object, "d"): document(elem, one),
	})

	n, micros := int64(m.Uint64())>>m.IntN(64), types.Type{Kind: types.Timestamp, Precision: 6}
	f, from, to := float64(n)/math.Pow10(m.IntN(20)), n%1e12, m.Int64N(4000)-2000
	checkCalls(t, []types.Type{types.Of(types.BigInt), types.Of(types.BigInt), types.Of(types.Double), micros, micros},
		[]types.Value{n, int64(uint32(n)), f, from, to}, map[string]types.Value{
			"BIN(a)":            strconv.FormatUint(uint64(n), 2),
			"INET_NTOA(b)":      fmt.Sprintf("%d.%d.%d.%d", byte(n>>24), byte(n>>16), byte(n>>8), byte(n)),
			"CAST(c AS STRING)": types.FloatText(f, 64),
			"TIMESTAMPDIFF(MILLISECOND, d, e) = TIMESTAMPDIFF(MILLISECOND, d, CAST(e AS TIMESTAMP(9)))": true,
		})
}

// Functions that work on the packed form give the results of plain code on boxed values.
func FuzzPackedEqualsBoxed(f *testing.F) {
	for seed := range uint64(100) {
		f.Add(seed)
	}
	f.Fuzz(checkPackedFunctions)
}
