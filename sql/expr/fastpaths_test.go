package expr

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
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

func TestOncePerDayEqualsRoundMoment(t *testing.T) {
	const day = 86_400_000_000
	for _, unit := range []string{"DAY", "WEEK", "MONTH", "YEAR"} {
		round := func(r *row) int64 {
			return roundMoment(types.Type{Kind: types.Timestamp, Precision: 6}, r.int(0), unit, true, nil)
		}
		cached := oncePerDay(day, round)
		for _, v := range []int64{0, 1, 0, day - 1, day, day + 1, day - 1, -1, -day + 1, -day, 31*day + 5, 32 * day} {
			if r := (&row{args: []*column.Column{{Ints: []int64{v}}}}); cached(r) != round(r) {
				t.Errorf("%d to %s: got %d, want %d", v, unit, cached(r), round(r))
			}
		}
	}
}

func TestDirectResultsStayIntact(t *testing.T) {
	var r row
	var got, want []string
	for i := range 2000 {
		s := strings.Repeat(string(rune('a'+i%26)), i*i%[]int{7, 61, 307}[i/9%3])
		got, want = append(got, r.finish(append(r.direct(), s...))), append(want, s)
	}
	if !slices.Equal(got, want) {
		t.Error("a result has overwritten another")
	}
}

func TestPartEqualsSplit(t *testing.T) {
	text := strings.Repeat("/a//größe/"+strings.Repeat("x", 53), 3)
	for size := range len(text) {
		want := strings.Split(text[:size], "/")
		for n := range len(want) + 1 {
			if got, ok := javatext.Part(text[:size], '/', int64(n)); ok != (n < len(want)) || ok && got != want[n] {
				t.Fatalf("part %d of %q: got %q, %v", n, text[:size], got, ok)
			}
		}
	}
}

func TestDecimalsAreCastToTheirText(t *testing.T) {
	for scale := range types.SmallDecimal + 1 {
		from := types.Type{Kind: types.Decimal, Precision: types.SmallDecimal, Scale: scale}
		cast := unboxedCast(from, types.Of(types.Varchar), nil, nil).(textFunc)
		for _, v := range []int64{0, 1, -1, 100, -99_999_999, 100_000_000, 999_999_999_999_999_999} {
			if got, want := cast(&row{args: []*column.Column{{Ints: []int64{v}}}}), types.Of128(v).Text(scale); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		}
	}
}

func TestTimestampCastEqualsConverter(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	anyType := func() types.Type {
		return types.Type{Kind: []types.Kind{types.Timestamp, types.TimestampLtz}[random.IntN(2)], Precision: random.IntN(10)}
	}
	for _, zone := range []*time.Location{nil, time.UTC, zoneOf("America/New_York"), zoneOf("GMT+05:30")} {
		for range 2000 {
			from, to, refused := anyType(), anyType(), false
			at := from.Cut(int64(random.Uint64()) >> (6 + random.IntN(12)))
			got := timestampCast(from, to, zone, func(*row) { refused = true })(&row{args: []*column.Column{{Ints: []int64{at}}}})
			if want, msg := convert(from, to, zone)(at); refused != (msg != "") || !refused && want != got {
				t.Fatalf("%d from %s to %s in %s: got %d, want %v (%s)", at, from, to, zone, got, want, msg)
			}
		}
	}
}

func TestHoursOfWholeBatches(t *testing.T) {
	const hour = 3_600_000_000
	x := &Column{T: types.Type{Kind: types.Timestamp, Precision: 3}}
	kernel := rowByRow(&Call{Args: []Expr{x}, T: types.Of(types.BigInt)}, []Kernel{Compile(x, nil)}, partOfClock("HOUR", x.T), true)
	for _, in := range []column.Column{
		{Ints: []int64{hour, 2*hour - 1, hour}}, {Ints: []int64{hour, 2 * hour, hour}}, {Ints: []int64{3 * hour, 3 * hour, 3*hour - 1}},
		{Ints: []int64{2 * hour, 2 * hour, 2 * hour}, Nulls: []uint64{1}},
	} {
		out := kernel(&column.Batch{N: 3, Columns: []column.Column{in}}, column.All(3))
		for i, v := range in.Ints {
			if out.Null(i) != in.Null(i) || !in.Null(i) && out.Ints[i] != v/hour {
				t.Errorf("%v: got %v", in, out)
			}
		}
	}
}
