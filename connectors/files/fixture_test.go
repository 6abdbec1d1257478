package files

import (
	"reflect"
	"testing"

	"github.com/weirstream/weir/connectors/framing"
	"github.com/weirstream/weir/internal/testing/fixture"
)

// Release 0.5 wrote the fixtures of this file.

func TestSplitFixtures(t *testing.T) {
	at := framing.Position{Pos: 300, Line: 12}
	for name, want := range map[string]splitState{
		"testdata/split-v2.bin": {path: "in/a.zip", size: 900, end: 600, Position: at, member: "a.csv", print: 77},
		"testdata/split-v3.bin": {path: "in/a.parquet", size: 900, end: 600, Position: at, hold: -5000, held: true},
	} {
		got, err := decodeSplit(fixture.Read(t, name, func() ([]byte, error) { return want.encode(), nil }))
		if err != nil || got != want {
			t.Errorf("%s: got %+v, %v; want %+v", name, got, err, want)
		}
	}
}

func TestWatchedFolderFixture(t *testing.T) {
	want := &enumerator{turns: 2, taken: map[string]taken{
		"in/a1.csv": {size: 100, print: 7, modified: 5000}, "in/a2.csv": {size: wasWhole, turn: 2, content: 9, modified: 4000},
	}}
	want.missing.now, want.missing.files = 10, map[string]missingFile{"in/b.csv": {taken{size: 50, modified: 3000}, 8}}
	var got enumerator
	err := got.Restore(fixture.Read(t, "testdata/watched-v3.bin", want.Snapshot))
	if err != nil || got.turns != 2 || !reflect.DeepEqual(got.taken, want.taken) || !reflect.DeepEqual(got.missing.files, want.missing.files) {
		t.Errorf("got %d turns, the files %+v and the missing files %+v: %v", got.turns, got.taken, got.missing.files, err)
	}
}

func TestCommittableFixture(t *testing.T) {
	file := part{dir: "out/day=1", owner: "o", ext: ".jsonl", subtask: 1, attempt: 2, n: 3}
	want := committable{action: publish, part: file, size: 400, receipt: "upload", folder: "day=1", time: 5000}
	got, err := decodeCommittable(fixture.Read(t, "testdata/committable-v2.bin", func() ([]byte, error) { return want.encode(), nil }))
	if err != nil || got != want {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}
