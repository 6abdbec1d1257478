package formats

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

const messageColumns = "a STRING, b BIGINT, c DECIMAL(8, 2), a_name_that_is_longer_than_the_head TIMESTAMP(3), e ARRAY<STRING>, " +
	"f ROW<a STRING, b DOUBLE, c BOOLEAN, e ARRAY<ROW<a DATE, c DECIMAL(30, 2), b TIMESTAMP(6)>>>, g MAP<STRING, DECIMAL(4, 1)>, " +
	"h MAP<STRING, ARRAY<INT>>, i DOUBLE, j DECIMAL(20, 2)"

// messageMaker makes JSON that mostly fits a type.
type messageMaker struct {
	*rand.Rand
	odds int // against each irregularity
}

func (m messageMaker) rarely() bool { return m.IntN(m.odds) == 0 }

func (m messageMaker) oneOf(all ...string) string { return all[m.IntN(len(all))] }

func (m messageMaker) join(opening string, items []string, closing string) string {
	if m.rarely() {
		return opening + " " + strings.Join(items, "\t,\n") + " " + closing
	}
	return opening + strings.Join(items, ",") + closing
}

func (m messageMaker) text() string {
	s := strings.Repeat("x", m.IntN(1<<m.IntN(10)))
	for m.IntN(2) == 0 {
		s += m.oneOf(`\"`, `\\`, `\n`, `\/`, `\u00e9`, `\ud83d\ude00`, `\u12`, `\q`, "é", "\xff", "\x01", "}", "]", "{", "some more words")
	}
	return `"` + s + `"`
}

func (m messageMaker) value(t types.Type) string {
	var items []string
	switch {
	case m.rarely():
		return m.oneOf("null", m.text(), m.oneOf(quickValues...), `"`+m.oneOf(quickValues...)+`"`, m.oneOf(nestedValues...))
	case t.Kind == types.Row:
		for _, f := range t.Fields {
			if !m.rarely() {
				items = append(items, `"`+f.Name+`":`+m.value(f.Type))
			}
			if m.rarely() {
				items = append(items, m.oneOf(m.text(), `"a"`, `"\u0062"`, `"op"`)+" : "+m.value(t.Fields[m.IntN(len(t.Fields))].Type))
			}
		}
		return m.join("{", items, "}")
	case t.Kind == types.Array:
		for range m.IntN(4) {
			items = append(items, m.value(*t.Elem))
		}
		return m.join("[", items, "]")
	case t.Kind == types.Map:
		for range m.IntN(4) {
			items = append(items, m.text()+m.oneOf(":", " : ")+m.value(*t.Elem))
		}
		return m.join("{", items, "}")
	case t.Kind == types.Date:
		return m.oneOf(`"1970-01-01"`, `"2024-02-29"`)
	case t.IsTimestamp():
		return m.oneOf(`"1970-01-01 00:00:00"`, `"2024-02-29 23:59:59.05"`, `"2024-02-29 01:02:03.123456"`)
	case t.Kind == types.Boolean:
		return m.oneOf("true", "false")
	case t.IsNumber():
		return fmt.Sprint(m.IntN(2000)-500, m.oneOf("", "", ".5", ".25"))
	}
	return m.text()
}

// update makes two rows with the same keys, most of whose values are equal or begin alike.
func (m messageMaker) update(row types.Type) (before, after string) {
	var old, changed []string
	for range m.IntN(12) {
		f := row.Fields[m.IntN(len(row.Fields))]
		key, value := `"`+f.Name+`":`, m.oneOf("null", m.value(f.Type), m.value(f.Type))
		old = append(old, key+value)
		if m.rarely() {
			value = m.oneOf(value+"1", value+"e1", value+" ", " "+value, value[:len(value)/2])
		}
		changed = append(changed, key+m.oneOf(value, value, value, "null", m.value(f.Type)))
	}
	return m.join("{", old, "}"), m.join("{", changed, "}")
}

// message makes a row, or a change of the given kind.
func (m messageMaker) message(row types.Type, c *Changelog) []byte {
	s := m.value(row)
	if c != nil {
		before, after := m.oneOf("null", m.value(row), m.value(row)), s
		if m.IntN(3) > 0 {
			before, after = m.update(row)
		}
		if c.Lists {
			before, after = "["+before+"]", "["+after+","+after+"]"
		}
		rows := [2]string{`"` + c.Before + `":` + before, `"` + c.After + `":` + after}
		first := m.IntN(2)
		s = m.join("{", []string{
			rows[first], rows[1-first], `"source":` + m.value(row),
			`"` + c.Op + `":"` + m.oneOf(c.Inserts[0], c.Updates[0], c.Updates[0], c.Deletes[0]) + `"`,
		}, "}")
		if c.Payload != "" && m.IntN(3) == 0 {
			s = `{"schema":{"fields":[{"field":"after","fields":[{"field":"c","name":"x"}]}]},"payload":` + s + "}"
		}
	}
	if m.rarely() {
		s = m.oneOf(s+s, "["+s+","+s+"] "+s, s[:m.IntN(len(s)+1)], s+` \"`)
	}
	b := []byte(s)
	for len(b) > 0 && m.rarely() {
		const signs = "\"\\{}[],: 0.e\x00"
		b[m.IntN(len(b))] = signs[m.IntN(len(signs))]
	}
	return b
}

// transcriber returns a function that reads a message, and returns its error, its values and the messages that they are written as.
func transcriber(s Schema, c *Changelog, o JSONOptions) func(message []byte) []string {
	f := JSON(o)
	if c != nil {
		f = Changes(*c, o, false)
	}
	decode, _ := f.Decoder(s)
	encode, _ := f.Encoder(s)
	var ts []types.Type
	for _, field := range s.columns() {
		ts = append(ts, field.Type)
	}
	rows := NewRows(ts)
	var buffer []byte // readers reuse theirs
	return func(message []byte) []string {
		buffer = append(buffer[:0], message...)
		result := []string{fmt.Sprint(decode(buffer, rows))}
		clear(buffer)
		b := rows.Lend()
		for i := range b.N {
			out, err := encode(nil, &b, i)
			result = append(result, string(out), fmt.Sprint(b.Op(i), err))
			for _, c := range b.Columns {
				if !c.Null(i) && c.Texts != nil {
					result = append(result, c.Texts[i])
				}
			}
		}
		return result
	}
}

func checkMessages(t *testing.T, seed uint64, more ...[]byte) {
	random := rand.New(rand.NewPCG(seed, 1))
	s, m := schemaOf(t, messageColumns), messageMaker{random, 10 << random.IntN(5)}
	s.Wanted = random.Perm(len(s.Fields))[:1+random.IntN(len(s.Fields))]
	c := []*Changelog{nil, nil, nil, &Debezium, &Debezium, &Canal, &Maxwell}[seed%7]
	o := JSONOptions{IgnoreParseErrors: m.IntN(2) == 0, FailOnMissingField: m.IntN(8) == 0, IgnoreNullFields: m.IntN(2) == 0}
	o.flink = m.IntN(8) == 0
	quick := transcriber(s, c, o)
	o.general = true
	general := transcriber(s, c, o)
	var messages [][]byte
	for range 40 {
		messages = append(messages, m.message(types.Type{Kind: types.Row, Fields: s.Fields}, c))
	}
	for _, message := range append(messages, more...) {
		if got, want := quick(message), general(message); !slices.Equal(got, want) {
			t.Fatalf("seed %d, %q:\n got %q\nwant %q", seed, message, got, want)
		}
	}
}

func TestRandomMessagesEqualGeneral(t *testing.T) {
	for seed := range uint64(140) {
		checkMessages(t, seed)
	}
}

func FuzzMessagesEqualGeneral(f *testing.F) {
	f.Add(uint64(0), []byte(`{"a":"x\n","b":1,"e":["y"],"f":{"a":"z","e":[{"c":1.5}]},"g":{"k":1}}`))
	f.Fuzz(func(t *testing.T, seed uint64, message []byte) { checkMessages(t, seed, message, message) })
}

func TestLargeMapsEqualGeneral(t *testing.T) {
	entries := `"":0`
	for n := range 135 {
		entries += fmt.Sprintf(`,"%d%s":%d`, n, strings.Repeat("_", n%2*9), n) // half of them have the same hash
		if n%16 == 0 || n > 124 {
			checkNested(t, "MAP<STRING, INT>", 0, "{"+entries+"}", "{"+entries+`,"15_________":1}`, "{"+entries+`,"\u0030":1}`)
		}
	}
}

func TestEverOtherKeysAreNotAllRemembered(t *testing.T) {
	s := schemaOf(t, "a BIGINT")
	r, rows := newJSONRow(JSONOptions{}, s), NewRows([]types.Type{s.Fields[0].Type})
	for i := range 2 * mostMembers {
		err := r.decode(fmt.Appendf(nil, `{"k%d":0,%s"a":%d}`, i, strings.Repeat(" ", i%300), i), rows)
		if r.text.release(); err != nil || rows.Batch.Columns[0].Ints[i] != int64(i) || len(r.shape.known) > mostMembers {
			t.Fatalf("row %d: %v, with %d members", i, err, len(r.shape.known))
		}
	}
}

// BenchmarkClicks reads and writes rows with long strings, escapes and nested values.
func BenchmarkClicks(b *testing.B) {
	s := schemaOf(b, "id STRING, kind STRING, ts TIMESTAMP(3), url STRING, device ROW<agent STRING, country STRING, mobile BOOLEAN>, "+
		"tags ARRAY<STRING>, product INT, price DECIMAL(10, 2), extra STRING")
	line := []byte(`{"id":"a170b338-3926-3059-f28c-105d1fb17c23","kind":"search","ts":"2026-03-01 00:00:02.778",` +
		`"url":"https://shop.example/c/39/p/759?utm_source=feed&ref=596","device":{"agent":"Mozilla/5.0 (Windows NT 10.0; Win64; x64) ` +
		`AppleWebKit/537.36 (KHTML, like Gecko) Chrome/123.0.5781.2 Safari/537.36","country":"KR","mobile":false},"tags":["new","在庫"],` +
		`"product":759,"price":365.81,"extra":"{\"experiment\": {\"id\": 7, \"arm\": \"b\"}, \"load_ms\": 1758}"}`)
	var all column.Batch
	for _, wanted := range [][]int{{2}, nil} {
		s.Wanted = wanted
		decode, _ := JSON(JSONOptions{}).Decoder(s)
		var ts []types.Type
		for _, c := range s.columns() {
			ts = append(ts, c.Type)
		}
		rows := NewRows(ts)
		b.Run(fmt.Sprint("read ", len(ts)), func(b *testing.B) {
			for b.Loop() {
				if decode(line, rows); rows.Len() == column.BatchRows {
					rows.Lend()
				}
			}
		})
		decode(line, rows)
		all = rows.Take()
	}
	encode, _ := JSON(JSONOptions{}).Encoder(s)
	b.Run("write", func(b *testing.B) {
		for buf := []byte(nil); b.Loop(); {
			buf, _ = encode(buf[:0], &all, 0)
		}
	})
}
