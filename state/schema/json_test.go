package schema

import (
	"errors"
	"math"
	"regexp"
	"testing"
	"time"

	"github.com/weirstream/weir/codec"
)

type shaped struct {
	B      bool
	I      int
	S      string
	Small  [2]uint16
	Raw    []byte
	List   []float64
	Map    map[string]int8
	To     *struct{ X float32 }
	Nobody *int64
	At     time.Time
	C      complex64
	_      int
}

// TestShapes writes a value by its codec and reads it by the name of that.
func TestShapes(t *testing.T) {
	c := codec.MustFor[shaped]()
	v := shaped{
		B: true, I: -5, S: "a \"b\"", Small: [2]uint16{1, 65535}, Raw: []byte("xyz"), List: []float64{1.5, math.Inf(1)}, Map: map[string]int8{"k": -1},
		To: &struct{ X float32 }{0.5}, At: time.Unix(1, 5).UTC(), C: 1 + 2i,
	}
	b, err := c.Append(nil, &v)
	if err != nil {
		t.Fatal(err)
	}

	s, err := ParseType(c.Fingerprint())
	if err != nil {
		t.Fatalf("%s: %v", c.Fingerprint(), err)
	}
	_, rest, _ := s.cut(b)
	got, err := s.appendJSON(nil, b)
	want := `{"B":true,"I":-5,"S":"a \"b\"","Small":[1,65535],"Raw":"eHl6","List":[1.5,"+Inf"],"Map":[{"key":"k","value":-1}],` +
		`"To":{"X":0.5},"Nobody":null,"At":"1970-01-01T00:00:01.000000005Z","C":[1,2]}`
	if err != nil || len(rest) > 0 || string(got) != want {
		t.Errorf("got  %s, %d bytes left, %v\nwant %s", got, len(rest), err, want)
	}
	for n := range b {
		if _, _, err := s.cut(b[:n]); !errors.Is(err, codec.ErrDamaged) {
			t.Fatalf("the first %d bytes of %d: %v", n, len(b), err)
		}
	}
}

// FuzzSections: no format and no bytes make a panic, and what was converted can be read in its new format.
func FuzzSections(f *testing.F) {
	f.Add("entries1(w1:int8,w1:struct{A int8;B []string})", "entries1(w1:int16,w1:struct{B []*string;C time;A float32})", []byte{1, 0, 0, 0, 5, 6, 2, 1, 'x'})
	f.Add("w1:string:map1(w1:bool,w1:uint8)", "w1:string:map1(w1:bool,w1:*int16)", []byte{1, 1, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 1, 9})
	f.Add("panes1(w1:int8,reduced(w1:[2]int8))", "panes1(w1:int8,reduced(w1:[]int8))", []byte{0, 0, 0, 0, 0, 0, 0, 0, 1, 2, 4, 2, 0, 0, 0, 1, 7, 8})
	f.Add(`w1:own("w1:int8")`, `w1:own("w1:int16")`, []byte{10, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 7})
	f.Fuzz(func(t *testing.T, written, read string, section []byte) {
		if largeArray.MatchString(written + read) {
			t.Skip("the zero value of such a type is as large")
		}
		show := func(e Entry) error {
			e.Hash()
			e.Time()
			_, err := e.AppendJSON(nil)
			return err
		}
		_ = ParseLayout(written).Each(section, show)
		m, err := NewMigration(written, read)
		if err != nil {
			return
		}
		if converted, err := m.Convert(section); err == nil {
			if err := ParseLayout(read).Each(converted, show); err != nil {
				t.Fatal(err)
			}
		}
	})
}

var largeArray = regexp.MustCompile(`\[\d\d`)
