package files

import (
	"reflect"
	"testing"

	"github.com/weirstream/weir/connectors/framing"
)

func FuzzDecoders(f *testing.F) {
	p := part{dir: "d", owner: "o-1", subtask: 1, attempt: 2, n: 3, ext: "csv"}
	f.Add(splitState{path: "x.gz", size: 10, end: unlimited, Position: framing.Position{Pos: 5, Line: 2, Skip: true}, member: "m", print: 7}.encode())
	f.Add(splitState{path: "x", size: 10, end: 9, Position: framing.Position{Pos: 5}, old: true}.encode())
	f.Add(committable{action: publish, part: p, size: 7}.encode())
	f.Add(writerState{next: p, parallelism: 2, open: []partState{{part: p, size: 3, created: -1}}, header: "a\n", old: []part{p, p}}.encode())
	f.Add([]byte{1, 0, 2, 1, 'a', 1, 'b'})
	f.Fuzz(func(t *testing.T, b []byte) {
		if s, err := decodeSplit(b); err == nil {
			if again, err := decodeSplit(s.encode()); err != nil || again != s {
				t.Errorf("split %+v, again %+v, %v", s, again, err)
			}
		}
		if c, err := decodeCommittable(b); err == nil {
			if again, err := decodeCommittable(c.encode()); err != nil || again != c {
				t.Errorf("committable %+v, again %+v, %v", c, again, err)
			}
		}
		if s, err := decodeWriterState(b); err == nil {
			if again, err := decodeWriterState(s.encode()); err != nil || !reflect.DeepEqual(again, s) {
				t.Errorf("writer %+v, again %+v, %v", s, again, err)
			}
		}
		e := enumerator{}
		if e.Restore(b) == nil {
			if _, err := e.Snapshot(); err != nil {
				t.Error(err)
			}
		}
	})
}
