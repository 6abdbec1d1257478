package csvscan

import (
	"encoding/csv"
	"slices"
	"strings"
	"testing"
)

func split(s *Splitter, record []byte) (fields []string, fault Fault) {
	for f := (Field{}); f.Next >= 0; {
		s.Field(&f, record, f.Next)
		text := record[f.Start:f.End]
		if f.Escaped {
			text = s.Unescape(nil, record, &f)
		}
		fields, fault = append(fields, string(text)), max(fault, f.Fault)
	}
	return fields, fault
}

func TestDialects(t *testing.T) {
	escaped := Splitter{Delimiter: ',', Quote: '"', Escape: '\\'}
	for _, c := range []struct {
		s            Splitter
		record, want string
		fault        Fault
	}{
		{escaped, `a\,"b,"c\"d""\\",\n\t\x,e\`, "a,\"b|c\"d\"\\|\n\tx|e\\", None},
		{escaped, `a,"b\"`, `a|"b\"`, Unclosed},
		{escaped, `"a" ,"b"c,d`, "a|b|d", Trailing},
		{Splitter{Delimiter: ',', Quote: '"', Escape: '"'}, `"a""b",c`, `a"b|c`, None},
		{Splitter{Delimiter: ' ', Quote: '\''}, `'a b' c  "d"`, `a b|c||"d"`, None},
		{Splitter{Delimiter: '\t', Quote: '"', SkipSpaces: true, SkipControls: true}, " \"a\"\t\t b", "a||b", None},
		{Splitter{Delimiter: ','}, "\"a,\x00b\"", "\"a|\x00b\"", None},
	} {
		if fields, fault := split(&c.s, []byte(c.record)); strings.Join(fields, "|") != c.want || fault != c.fault {
			t.Errorf("%q: got %q, fault %d", c.record, fields, fault)
		}
	}
}

// FuzzSplitter compares the first record with what encoding/csv reads, and looks for panics in other dialects.
func FuzzSplitter(f *testing.F) {
	f.Add("a,\"b \"\"c\"\"\n, d\",,0123456789abcdef,\"\n\"\nnext")
	f.Add("\"a\\\",\"b")
	f.Fuzz(func(t *testing.T, text string) {
		data := []byte(text + "\n")
		checkEnds(t, []byte(text))
		other := Splitter{Delimiter: ',', Quote: '"', Escape: '\\', SkipSpaces: true, SkipControls: true}
		if end := other.RecordEnd(data); end >= 0 {
			if _, fault := split(&other, data[:end]); fault == Unclosed {
				t.Fatalf("the record ends in quotes, at %d", end)
			}
		}
		want, err := csv.NewReader(strings.NewReader(string(data))).Read()
		if err != nil || data[0] == '\n' || strings.Contains(text, "\r") { // it skips blank lines and rewrites CRLF
			return
		}
		s := Splitter{Delimiter: ',', Quote: '"'}
		if got, fault := split(&s, data[:s.RecordEnd(data)]); !slices.Equal(got, want) || fault != None {
			t.Fatalf("got %q, fault %d; want %q", got, fault, want)
		}
	})
}

// checkEnds compares Ends with Field.
func checkEnds(t *testing.T, record []byte) {
	s, ends := Splitter{Delimiter: ',', Quote: '"'}, make([]int, len(record)+1)
	count, escaped := s.Ends(ends, record)
	var want []int
	regular, wantEscaped := true, false
	for f := (Field{}); f.Next >= 0; {
		s.Field(&f, record, f.Next)
		end := f.Next - 1
		if f.Next < 0 {
			end = len(record)
		}
		regular = regular && (f.Quoted && end == f.End+1 || !f.Quoted && !slices.Contains(record[f.Start:f.End], '"'))
		want, wantEscaped = append(want, end), wantEscaped || f.Escaped
	}
	if !regular {
		want, wantEscaped = nil, false
	}
	if counted, _ := s.Ends(nil, record); !slices.Equal(ends[:count], want) || escaped != wantEscaped || counted != count {
		t.Fatalf("%q: got %v, %v; want %v, %v", record, ends[:count], escaped, want, wantEscaped)
	}
}

func TestEndsAtTheEdgesOfBlocks(t *testing.T) {
	for _, start := range []string{"", `"`} {
		for _, n := range []int{0, 57, 58, 59, 60, 61, 62, 63, 124} {
			for choice := range 1 << 12 {
				record := []byte(start + strings.Repeat("x", n))
				for ; choice > 0; choice /= 4 {
					record = append(record, `x", `[choice%4])
				}
				checkEnds(t, record)
			}
		}
	}
}
