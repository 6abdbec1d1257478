package formats

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/format/avro"
	"github.com/weirstream/weir/sql/types"
)

// avroSample is an Avro type, a SQL type that mostly fits it, and a source of its values.
type avroSample struct {
	schema, sql string
	datum       func(b []byte) []byte
}

func (m messageMaker) avroScalar() avroSample {
	number := func(b []byte) []byte { return binary.AppendVarint(b, int64(m.Uint64())>>(63-m.IntN(1+m.IntN(64)))) }
	bytesOf := func(n int) func([]byte) []byte {
		return func(b []byte) []byte {
			for range n {
				b = append(b, "\x00\x01\x7f\x80\xffab"[m.IntN(7)])
			}
			return b
		}
	}
	text := func(b []byte) []byte {
		n := m.IntN(1 + m.IntN(19))
		return bytesOf(n)(binary.AppendVarint(b, int64(n)))
	}
	logical := func(base, name string) string {
		return fmt.Sprintf(`{"type":%q,"logicalType":%q,"name":"n%d","size":9,"precision":20,"scale":2}`, base, name, m.Uint32())
	}
	decimal := m.oneOf("DECIMAL(5, 2)", "DECIMAL(18, 2)", "DECIMAL(38, 2)", "DECIMAL(20, 3)")
	all := []avroSample{
		{`"boolean"`, "BOOLEAN", func(b []byte) []byte { return append(b, byte(m.IntN(2))) }},
		{m.oneOf(`"int"`, `"long"`), m.oneOf("TINYINT", "SMALLINT", "INT", "BIGINT"), number},
		{`"float"`, m.oneOf("FLOAT", "DOUBLE"), bytesOf(4)},
		{`"double"`, "DOUBLE", bytesOf(8)},
		{m.oneOf(`"string"`, `"bytes"`), m.oneOf("STRING", "BYTES", "CHAR(2)"), text},
		{logical("bytes", "decimal"), decimal, text},
		{logical("fixed", m.oneOf("decimal", "none")), m.oneOf(decimal, "BYTES"), bytesOf(9)},
		{logical("int", "date"), "DATE", number},
		{m.oneOf(logical("int", "time-millis"), logical("long", "time-micros")), "TIME(3)", number},
		{logical("long", "timestamp-"+m.oneOf("millis", "micros", "nanos")), fmt.Sprintf("TIMESTAMP(%d)", m.IntN(10)), number},
		{`{"type":"long","connect.name":"io.debezium.time.MicroTimestamp"}`, "TIMESTAMP_LTZ(3)", number},
		{fmt.Sprintf(`{"type":"enum","name":"n%d","symbols":["a","b"]}`, m.Uint32()), "STRING", func(b []byte) []byte {
			return append(b, byte(2*m.IntN(2)))
		}},
	}
	s := all[m.IntN(len(all))]
	if m.rarely() {
		s.sql = all[m.IntN(len(all))].sql
	}
	return s
}

func (m messageMaker) avroRecord(depth int) avroSample {
	var parts []avroSample
	var fields, columns []string
	for i := range 1 + m.IntN(3) {
		s := m.avroType(depth)
		parts, fields = append(parts, s), append(fields, fmt.Sprintf(`{"name":"f%d","type":%s}`, i, s.schema))
		if m.rarely() {
			i += 10 // the field is skipped, and the column is absent
		}
		columns = append(columns, fmt.Sprintf("f%d %s", i, s.sql))
	}
	if last := len(columns) - 1; m.rarely() {
		columns[0], columns[last] = columns[last], columns[0]
	}
	schema := fmt.Sprintf(`{"type":"record","name":"n%d","fields":[%s]}`, m.Uint32(), strings.Join(fields, ","))
	return avroSample{schema, strings.Join(columns, ", "), func(b []byte) []byte {
		for _, s := range parts {
			b = s.datum(b)
		}
		return b
	}}
}

func (m messageMaker) avroCollection(item avroSample, keys bool) avroSample {
	datum := func(b []byte) []byte {
		for n := m.IntN(4); n > 0; n = m.IntN(8) / 7 {
			if m.rarely() {
				b = append(b, byte(2*n-1), 0)
			} else {
				b = append(b, byte(2*n))
			}
			for range n {
				if keys {
					b = append(b, 2, byte('a'+m.IntN(9)))
				}
				b = item.datum(b)
			}
		}
		return append(b, 0)
	}
	if keys {
		return avroSample{`{"type":"map","values":` + item.schema + "}", "MAP<STRING, " + item.sql + ">", datum}
	}
	return avroSample{`{"type":"array","items":` + item.schema + "}", "ARRAY<" + item.sql + ">", datum}
}

func (m messageMaker) avroType(depth int) (s avroSample) {
	switch choice := m.IntN(6); {
	case depth == 0 || choice > 2:
		s = m.avroScalar()
	case choice == 2:
		s = m.avroRecord(depth - 1)
		s.sql = "ROW<" + s.sql + ">"
	default:
		s = m.avroCollection(m.avroType(depth-1), choice == 0)
	}
	null := m.IntN(3)
	if null == 2 {
		return s
	}
	return avroSample{fmt.Sprintf([]string{`["null",%s]`, `[%s,"null"]`}[null], s.schema), s.sql, func(b []byte) []byte {
		if m.rarely() {
			return append(b, byte(2*null))
		}
		return s.datum(append(b, byte(2-2*null)))
	}}
}

func rowsFor(s Schema) *Rows {
	var ts []types.Type
	for _, f := range s.columns() {
		ts = append(ts, f.Type)
	}
	return NewRows(ts)
}

// avroTranscriber returns a function that reads a datum, and returns its error, its values and what they are written
// as.
func avroTranscriber(t *testing.T, schema string, s Schema, fields avro.Option) func([]byte) string {
	decode, err := avro.RowDecoder(schema, fields)
	if err != nil {
		t.Fatal(err)
	}
	write, unwritable := avro.Messages[avro.Row](avro.Schema(schema), fields).Encoder()
	rows, encode := rowsFor(s), AvroEncoder(s.Fields, write)
	return func(datum []byte) string {
		var row avro.Row
		datum = bytes.Clone(datum)
		_, err := decode(datum, &row)
		if err == nil {
			err = AddAvroRow(rows, s.Fields, &row)
		}
		clear(datum)
		b := rows.Take()
		if err == nil && unwritable == nil {
			datum, err = encode(nil, &b, 0)
		}
		return fmt.Sprint(b.Columns, datum, err)
	}
}

var skipsField = regexp.MustCompile(`f1\d`)

func checkCells(t *testing.T, seed uint64, data ...[]byte) {
	m := messageMaker{rand.New(rand.NewPCG(seed, 2)), 8}
	record := m.avroRecord(m.IntN(4))
	s := schemaOf(t, record.sql)
	direct := avroTranscriber(t, record.schema, s, avro.Columns(s.Fields))
	goavro := avroTranscriber(t, record.schema, s, avro.Fields(Names(s.Fields)...))
	for range 30 {
		b := record.datum(nil)
		if m.rarely() {
			b[m.IntN(len(b))] = byte(m.Uint32())
		} else if m.rarely() {
			b = b[:m.IntN(len(b))]
		}
		data = append(data, b)
	}
	for _, b := range data {
		got, want := direct(b), goavro(b)
		if strings.Contains(want, "duplicate key") && skipsField.MatchString(record.sql) { // goavro also decodes the maps that nobody reads
			continue
		}
		if got != want {
			t.Fatalf("seed %d, %s as %s, %x:\n got %q\nwant %q", seed, record.schema, record.sql, b, got, want)
		}
	}
}

func TestAvroCellsEqualGoavro(t *testing.T) {
	for seed := range uint64(600) {
		checkCells(t, seed)
	}
}

func FuzzAvroCellsEqualGoavro(f *testing.F) {
	f.Add(uint64(1), []byte{2, 2, 2, 0})
	f.Fuzz(func(t *testing.T, seed uint64, datum []byte) { checkCells(t, seed, datum) })
}

func TestAvroDoesNotAllocateForEachRow(t *testing.T) {
	s := schemaOf(t, "a BIGINT, c TIMESTAMP(3), d ROW<e STRING, f ARRAY<DOUBLE>, b DECIMAL(30, 2)>, g MAP<STRING, DATE>")
	const line = `{"a":1000,"c":"1969-03-05 09:15:00.123","d":{"e":"x","f":[0.5,null],"b":-1.5},"g":{"k":"2024-03-05","l":null}}`
	for _, f := range []*Format{Avro(), RegisteredChanges(registry(t, ""), "s", "")} {
		data, rows := transcode(t, JSON(JSONOptions{}), f, s, []byte(line)), rowsFor(s)
		decode, _ := f.Decoder(s)
		encode, _ := f.Encoder(s)
		n := testing.AllocsPerRun(100, func() {
			rows.Undo(0)
			decode(data, rows)
			data, _ = encode(data[:0], &rows.Batch, 0)
		})
		if got := transcode(t, f, JSON(JSONOptions{}), s, data); n > 0 || string(got) != line {
			t.Errorf("%s: %s, with %v allocations", f.Name, got, n)
		}
	}
}
