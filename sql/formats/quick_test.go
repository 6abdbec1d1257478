package formats

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/framing"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

var quickTypes = []string{
	"ARRAY<STRING>", "ARRAY<DOUBLE>", "ROW<a STRING, b DECIMAL(4, 1), c BOOLEAN>",
	"TINYINT", "INT", "BIGINT", "DECIMAL(3, 1)", "DECIMAL(18, 2)", "DECIMAL(38, 3)", "DECIMAL(38, 20)", "DOUBLE", "FLOAT", "BOOLEAN", "STRING",
	"DATE", "TIMESTAMP(0)", "TIMESTAMP(3)", "TIMESTAMP(9)", "TIMESTAMP_LTZ(6)",
}

var nestedTypes = []string{
	"ARRAY<INT>", "ARRAY<STRING>", "ROW<a INT, b STRING, c BOOLEAN>", "ARRAY<ROW<b ARRAY<DOUBLE>, a DECIMAL(4, 1)>>",
	"ROW<c MAP<STRING, INT>, a ROW<a DATE, b TINYINT>>",
}

var nestedValues = []string{
	`[]`, `[ ]`, `{}`, `[1, null ,"2",3.5]`, `[1,]`, `[1 2]`, `[1}`, `[[1]]`, `["a\"b","größe, and more than one word\n",true,{"x": 1}]`,
	"[" + strings.Repeat("1,", 200) + "1]", `{"a":1,"b":"x","c":true}`, `{ "c" : false , "a": 2 }`, `{"a":1,"a":2,"x":[{"a":3}],"b":null}`,
	`{"a":1,"b":"x","c":true,"c":null}`, `{"\u0061":1}`, `{"a":"x"}`, `{"a":2147483648}`, `{"a":1,}`, `{"a" 1}`, `{"a":1`,
	`[{"a":1.25,"b":[1e3,"NaN"]},null,{"a":99999},{"b":7}]`, `[{"b":[0.5],"a":1},{}]`, `{"c":{"k":1,"k":2},"a":{"b":1,"a":"2024-02-29"}}`,
}

// checkNested reads values from JSON and writes them again, with the fast paths and without them.
func checkNested(t *testing.T, typeName string, flags uint16, values ...string) {
	s := schemaOf(t, "v "+typeName)
	o := JSONOptions{IgnoreParseErrors: flags&1 != 0, IgnoreNullFields: flags&2 != 0}
	roundTrip := func(general bool, line string) (result []string) {
		o.general = general
		decode, _ := JSON(o).Decoder(s)
		encode, _ := JSON(o).Encoder(s)
		rows := NewRows([]types.Type{s.Fields[0].Type})
		for range 2 { // the keys are known by the second time
			result = append(result, fmt.Sprint(decode([]byte(line), rows)))
		}
		b := rows.Take()
		for i := range b.N {
			out, err := encode(nil, &b, i)
			result = append(result, b.Columns[0].Texts[i], string(out), fmt.Sprint(err))
		}
		return result
	}
	for _, v := range values {
		line := `{"v":` + v + `,"other":"a\"b"}`
		if got, want := roundTrip(false, line), roundTrip(true, line); !reflect.DeepEqual(got, want) {
			t.Fatalf("%s as %s: %q, not %q", v, typeName, got, want)
		}
	}
}

func FuzzNestedEqualsGeneral(f *testing.F) {
	for i, v := range nestedValues {
		f.Add(v, uint16(i))
		f.Add(v, uint16(i+1))
	}
	f.Fuzz(func(t *testing.T, v string, flags uint16) {
		for _, typeName := range nestedTypes {
			checkNested(t, typeName, flags, v)
		}
	})
}

var quickValues = []string{
	"", " ", "0", "-0", "-0.0", "007", "-01", "+1", "-", "127", "128", "-128", "-129", "2147483648", "12345678", "123456789012345678",
	"9223372036854775807", "9223372036854775808", "-9223372036854775808", "18446744073709551617", "9007199254740993", "0.1", "1.", ".5",
	"99.95", "99.9", "100.0", "1.25", "1e2", "1.5E-1", "1.2.3", "0.30000000000000004", "1 ", "1x", "true", "false", "TRUE", "trueX", "null",
	"NULL", `\N`, "nullx", "abc", "größe", `a\"b`, `a""b`, strings.Repeat("long ", 9), strings.Repeat("long ", 9) + `\\`, "[1]", `{"a":1}`,
	"0.9999999999999999999", "1.9999999999999999999", "-0.0012345678901234567", "09999999999999999999", "0.00000000000000000001",
	`\u00f6\u00DF\u6ce8 \u0041\n\ud83d\ude00\u00e9`, `\u00e9\ud83dx`, `\u00e9\u00g9`, `\u0000\uffff\u00e`,
	"2024-02-29", "2023-02-29", "1900-02-29", "2000-03-01", "0000-01-01", "0001-01-01", "9999-12-31", "2024-13-01", "2024-00-10",
	"2024-04-31", "2024-01-00", "2024-1-2", "1969-12-31 23:59:59.9999", "2024-03-05 24:00:00", "2024-03-05 09:15:60",
	"2024-03-05T09:15:00", "2024-03-05 09:15:00Z", "2024-03-05T09:15:00.123456789Z", "2024-03-05 09:15:00.1234567891",
	"2024-03-05 09:15:00.", "2024-03-05 09:15:00+02", "1677-09-21 00:00:00", "2262-04-12 00:00:00.5", "1700000000",
	"2024-03-05 09:15:00.120", "2024-03-05 09:15:00.999Z", "1;2", "a;1.5;true", "a;;", ";", "a;1;true;b",
}

// decoderPair decodes with the fast paths and without them.
type decoderPair struct {
	name           string
	quick, general Decoder
	ts             []types.Type
	lines          []string // with @ for the value
}

// pairsOf returns decoders of a table whose column v has a type, with options that the bits of flags choose.
func pairsOf(t testing.TB, typeName string, flags uint16) (all []decoderPair) {
	on := func(bit int) bool { return flags>>bit&1 != 0 }
	s := schemaOf(t, "k INT, v "+typeName+", unread STRING, last BIGINT")
	s.Wanted = []int{3, 1}
	add := func(name string, lines []string, decoder func(general bool) (Decoder, error)) {
		quick, err := decoder(false)
		general, _ := decoder(true)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, decoderPair{name, quick, general, []types.Type{s.Fields[3].Type, s.Fields[1].Type}, lines})
	}
	add("json", []string{
		`{"k":1,"v":@,"unread":"x","last":2}`, `{"k":1,"v":"@","unread":"x","last":2}`, `{"k":@,"v":null,"unread":"@","last":2}`,
		`{"v": @}`, `{"v": "@"}`, `{"v": @`, `{"v": "@`, `{"v":1,"a rather long key":1,"v":@} {"v":"@"}`,
	}, func(general bool) (Decoder, error) {
		return JSON(JSONOptions{IgnoreParseErrors: on(0), ISO8601: on(1), FailOnMissingField: on(2), general: general}).Decoder(s)
	})
	o := CSVDefaults()
	o.IgnoreParseErrors, o.EmptyStringAsNull, o.TrimSpaces = on(0), on(1), on(2) && on(3)
	if o.Delimiter = ",|;\t.-: "[flags>>4&7]; on(7) {
		o.NullLiteral = new("0")
	}
	lines := []string{`1,@,x,2`, `1,"@","x",2`, `@,@,@,@`, `1,@`, `1,@,x,2,`, `1,@,` + strings.Repeat("x", 70) + `,2`, `,@,,`}
	lines = append(lines, `"@","@","x"",y","@"`, `000000000000001,@,x,2`)
	for i := range lines {
		lines[i] = strings.ReplaceAll(lines[i], ",", string(o.Delimiter))
	}
	add("csv", lines, func(general bool) (Decoder, error) {
		o.general = general
		return CSV(o).Decoder(s)
	})
	add("named csv", lines, func(general bool) (Decoder, error) {
		o.general = general
		d := framing.Dialect{CSV: framing.CSV{Comma: o.Delimiter}, Names: strings.Fields("k v unread last")}
		return NamedCSV(o, s, d, format.Cells{Decimal: ".,"[flags>>8&1]})
	})
	return all
}

func (p decoderPair) check(t *testing.T, line string) {
	t.Helper()
	decode := func(d Decoder) (result []any) {
		rows := NewRows(p.ts)
		for range 2 { // JSON has learnt the keys by the second time
			if err := d([]byte(line), rows); err != nil {
				result = append(result, err.Error())
			}
		}
		b := rows.Take()
		for i := range b.N {
			result = append(result, fmt.Sprint(b.Values(p.ts, i)))
		}
		return result
	}
	if got, want := decode(p.quick), decode(p.general); !reflect.DeepEqual(got, want) {
		t.Fatalf("%s, %s as %s: %q, not %q", p.name, line, p.ts[1], got, want)
	}
}

func checkQuick(t *testing.T, typeName string, flags uint16, values ...string) {
	for _, p := range pairsOf(t, typeName, flags) {
		for _, line := range p.lines {
			for _, v := range values {
				p.check(t, strings.ReplaceAll(line, "@", v))
			}
		}
	}
}

// The fast paths give the rows and the errors of the general parsers.
func TestQuickEqualsGeneral(t *testing.T) {
	random, rounds := rand.New(rand.NewPCG(1, 2)), 4
	if testing.Short() {
		rounds = 0
	}
	for _, typeName := range quickTypes {
		checkQuick(t, typeName, 0, quickValues...)
		for range rounds {
			checkQuick(t, typeName, uint16(random.Uint32()), quickValues...)
		}
	}
}

func FuzzQuickEqualsGeneral(f *testing.F) {
	for i, v := range quickValues {
		f.Add(v, uint8(i), uint16(i*37))
	}
	f.Fuzz(func(t *testing.T, v string, typeIndex uint8, flags uint16) {
		checkQuick(t, quickTypes[int(typeIndex)%len(quickTypes)], flags, v)
	})
}

func TestShortDoubleEqualsStrconv(t *testing.T) {
	random, plain := rand.New(rand.NewPCG(1, 2)), regexp.MustCompile(`^-?\d{1,7}\.\d{1,7}$`)
	const digits, others = "0123456789", "0123456789.-+e,/:\x00\x8a\xb5\xff"
	text := func(alphabet string, n int) (b []byte) {
		for range n {
			b = append(b, alphabet[random.IntN(len(alphabet))])
		}
		return b
	}
	for range 50_000 {
		before := text(others, random.IntN(30))
		cell := slices.Concat(text("-", random.IntN(2)), text(digits, random.IntN(9)), []byte("."), text(digits, random.IntN(9)))
		if random.IntN(3) == 0 {
			cell[random.IntN(len(cell))] = text(others, 1)[0]
		}
		cell = cell[:len(cell)-random.IntN(2)]
		line := slices.Concat(before, cell)
		got, ok := shortDouble(line, len(before), len(line))
		if ok != (plain.Match(cell) && len(line) >= 16) {
			t.Fatalf("%q after %q: got %v", cell, before, ok)
		}
		if want, err := strconv.ParseFloat(string(cell), 64); ok && (err != nil || math.Float64bits(got) != math.Float64bits(want)) {
			t.Fatalf("%q after %q: got %v, want %v (%v)", cell, before, got, want, err)
		}
	}
}

func TestQuoteThatIsADigit(t *testing.T) {
	s := schemaOf(t, "a STRING, b DOUBLE")
	decode, err := CSV(CSVOptions{Delimiter: ',', Quote: '1'}).Decoder(s)
	if err != nil {
		t.Fatal(err)
	}
	rows := NewRows([]types.Type{s.Fields[0].Type, s.Fields[1].Type})
	if err := decode([]byte("aaaaaaaaaaaaaaaa,12.51"), rows); err != nil {
		t.Fatal(err)
	}
	if got := rows.Take().Columns[1].Floats[0]; got != 2.5 {
		t.Errorf("got %v, want 2.5", got)
	}
}

func TestDateAt(t *testing.T) {
	for day := types.Days(1, 1, 1); day <= types.Days(9999, 12, 31); day += 13 {
		if got, end := dateAt([]byte(types.DateText(day)), 0); got != day || end != 10 {
			t.Fatalf("%s is day %d, not %d", types.DateText(day), got, day)
		}
	}
}

// Plain values must take the fast paths, which allocate for each batch and not for each row.
func TestPlainRowsDoNotAllocate(t *testing.T) {
	s := schemaOf(t, "a BIGINT, b DECIMAL(15, 2), c DATE, d TIMESTAMP(3), e STRING, f DOUBLE")
	const csv = "123456,-1234.56,1996-03-13,2024-03-05 09:15:00.123,abc,0.5"
	positional, _ := CSV(CSVDefaults()).Decoder(s)
	named, _ := NamedCSV(CSVDefaults(), s, framing.Dialect{CSV: framing.CSV{Comma: ','}, Names: Names(s.Fields)}, format.Cells{})
	json, _ := JSON(JSONOptions{}).Decoder(s)
	lines := []string{csv, csv, `{"a":123456,"b":-1234.56,"c":"1996-03-13","d":"2024-03-05 09:15:00.123","e":"abc","f":0.5}`}
	var ts []types.Type
	for _, f := range s.Fields {
		ts = append(ts, f.Type)
	}
	for i, decode := range []Decoder{positional, named, json} {
		rows, line := NewRows(ts), []byte(lines[i])
		allocations := testing.AllocsPerRun(2, func() {
			for range 1000 {
				if err := decode(line, rows); err != nil {
					t.Fatal(err)
				}
			}
			rows.Take()
		})
		if allocations > 100 {
			t.Errorf("decoder %d: %v allocations for 1,000 rows", i, allocations)
		}
	}
}

// The writers' fast paths give the bytes of their general paths.
func TestQuickWritersEqualGeneral(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for _, typeName := range append(quickTypes, "DECIMAL(18, 18)", "DECIMAL(9, 0)", "TIME(3)") {
		s := schemaOf(t, "v "+typeName)
		rows := column.Builder{Types: []types.Type{s.Fields[0].Type}}
		for _, text := range quickValues {
			if v, ok := ParseText(rows.Types[0], text); ok {
				rows.Row(insert, v)
			}
		}
		for of := rows.Types[0]; rows.N < 300 && of.Physical() == types.Ints; {
			switch v := int64(random.Uint64()) >> random.IntN(64); {
			case of.Kind == types.Decimal:
				rows.Row(insert, types.Of128(v%powersOfTen[of.Precision]))
			case of.IsTimestamp():
				rows.Row(insert, v/4)
			default:
				rows.Row(insert, v%4_000_000)
			}
		}
		for _, formatOf := range []func(general bool) *Format{
			func(general bool) *Format { return JSON(JSONOptions{general: general}) },
			func(general bool) *Format {
				return JSON(JSONOptions{general: general, ISO8601: true, PlainDecimals: true})
			},
			func(general bool) *Format {
				return CSV(CSVOptions{general: general, Delimiter: ',', Quote: '"', NoFormulas: true})
			},
			func(general bool) *Format {
				return CSV(CSVOptions{general: general, Delimiter: '|', Scientific: new(false)})
			},
			func(general bool) *Format {
				return CSV(CSVOptions{general: general, Delimiter: '|', Scientific: new(true)})
			},
		} {
			quick, _ := formatOf(false).Encoder(s)
			general, _ := formatOf(true).Encoder(s)
			for i := range rows.N {
				got, _ := quick(nil, &rows.Batch, i)
				if want, err := general(nil, &rows.Batch, i); err != nil || string(got) != string(want) {
					t.Fatalf("%s: %s, not %s (%v)", typeName, got, want, err)
				}
			}
		}
	}
}
