package expr

import (
	"fmt"
	"reflect"
	"testing"
	"unicode/utf16"
	"unsafe"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/expr/internal/javatext"
	"github.com/weirstream/weir/sql/types"
)

func TestFieldReaderEqualsUnpack(t *testing.T) {
	text, whole := types.Of(types.Varchar), types.Of(types.BigInt)
	of, values := types.Type{Kind: types.Row}, []types.Value{}
	add := func(t types.Type, v types.Value) {
		of.Fields, values = append(of.Fields, types.Field{Type: t}, types.Field{Type: t}), append(values, v, nil)
	}
	add(types.Type{Kind: types.Map, Key: &text, Elem: &whole}, []types.Entry{{Key: "k", Value: int64(300)}, {}})
	add(types.Type{Kind: types.Multiset, Elem: &text}, []types.Entry{{Key: "k", Value: int64(200)}})
	add(types.Type{Kind: types.Array, Elem: &text}, []types.Value{nil, "x"})
	add(types.Type{Kind: types.Row, Fields: []types.Field{{Type: text}}}, []types.Value{"y"})
	add(types.Type{Kind: types.Decimal, Precision: 5, Scale: 1}, types.Of128(-15))
	add(types.Type{Kind: types.Decimal, Precision: 30}, types.Of128(-15))
	add(types.Of(types.Boolean), true)
	add(types.Of(types.Double), -1.5)
	add(whole, int64(-1<<40))
	add(text, "last")
	in := &column.Column{Texts: []string{types.Pack(of, values)}}
	for i, f := range of.Fields {
		kernel := rowByRow(&Call{T: f.Type}, []Kernel{func(*column.Batch, []int32) *column.Column { return in }}, fieldReader(of, i), true)
		if got := kernel(&column.Batch{N: 1}, column.All(1)).Value(f.Type, 0); !reflect.DeepEqual(got, values[i]) {
			t.Errorf("field %d is %v, want %v", i, got, values[i])
		}
	}
}

func TestFieldOfRepeatedRows(t *testing.T) {
	text := types.Of(types.Varchar)
	of := types.Type{Kind: types.Row, Fields: []types.Field{{Name: "name", Type: text}}}
	memory := []byte(types.Pack(of, []types.Value{"a"}))
	shared, null := unsafe.String(&memory[0], len(memory)), types.Pack(of, []types.Value{nil})
	in := &column.Column{Texts: []string{shared, shared, null, null, shared}}
	kernel := fieldKernel(&Call{T: text}, []Kernel{func(*column.Batch, []int32) *column.Column { return in }}, of, 0)
	check := func(want ...types.Value) {
		t.Helper()
		out := kernel(&column.Batch{N: len(want)}, column.All(len(want)))
		for i := range want {
			if got := out.Value(text, i); got != want[i] {
				t.Errorf("row %d is %v, want %v", i, got, want[i])
			}
		}
	}
	check("a", "a", nil, nil, "a")
	copy(memory, types.Pack(of, []types.Value{"b"})) // a source reuses its buffer for the next batch
	check("b", "b")
}

func FuzzTextsByWords(f *testing.F) {
	for _, s := range []string{"", "-0", ".5", "1.", "12.25", "1e3", "\x7f\x7f~~zzzz0123456789", "eight by größe 😀 and more \xff\x9a"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		var hash int32
		for _, c := range utf16.Encode([]rune(s)) {
			hash = 31*hash + int32(c)
		}
		r := &row{args: []*column.Column{{Texts: []string{s}}}, types: []types.Type{types.Of(types.Varchar)}}
		got := fmt.Sprintf("%s %s %d %d", javatext.AppendHex(nil, []byte(s), 'a'), javatext.AppendHex(nil, []byte(s), 'A'),
			javatext.RuneCount(s), hashCode(r))
		want := fmt.Sprintf("%x %X %d %d", s, s, len([]rune(s)), max(hash, -hash))
		if got, want = got+fmt.Sprintln(parseDouble(s)), want+fmt.Sprintln(types.ParseFloat(s, 64)); got != want {
			t.Errorf("%q: got %s, want %s", s, got, want)
		}
	})
}

func TestRoundClockEqualsRoundMoment(t *testing.T) {
	of := types.Type{Kind: types.Timestamp, Precision: 6}
	for _, v := range []int64{0, 1, 999, 1000, 59_999_999, 60_000_000, -1, -59_999_001, -59_999_000, 86_399_999_999} {
		for _, up := range []bool{false, true} {
			got := roundClock(60e6, 1000, up)(&row{args: []*column.Column{{Ints: []int64{v}}}})
			if want := roundMoment(of, v, "MINUTE", up, nil); got != want {
				t.Errorf("%d, up %v: got %d, want %d", v, up, got, want)
			}
		}
	}
}
