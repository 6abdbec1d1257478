package checkpoint

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// sample is a manifest with something in every field.
func sample() *Manifest {
	return &Manifest{
		Job: "words <1> & 2", Run: "r-7f", Fingerprint: "f00dcafe12345678", ID: 7, Kind: flow.Periodic, Term: 5,
		Started: 1_700_000_000_123, Completed: 1_700_000_000_456,
		Vertices: []VertexState{
			{ID: 0, Name: "source", UIDs: []string{"src"}, Parallelism: 1, MaxParallelism: 128,
				Subtasks: []SubtaskState{{Index: 0, Attempt: 2, Records: 10}}},
			{ID: 1, Name: "count → sink", UIDs: []string{"count", "sink"}, Parallelism: 2, MaxParallelism: 128, Subtasks: []SubtaskState{
				{Index: 0, Attempt: 2, File: "1-0-2.state", Size: 5, Sum: Sum(crc32.Checksum([]byte("state"), castagnoli)), Records: 6},
				{Index: 1, Attempt: 3, File: "1-1-3.state", Size: 4, Sum: Sum(crc32.Checksum([]byte("more"), castagnoli)), Records: 4},
			}},
		},
		Sources: []SourceState{{
			UID: "src", Enumerator: []byte("found 3"),
			Pending: []SplitState{{ID: "c", State: []byte{0, 1}, Watermark: flow.MinTime}},
			Readers: []ReaderState{{Vertex: 0, Index: 0, Splits: []SplitState{{ID: "a\xff", State: []byte("at 5"), Watermark: 99}}, Finished: []SplitID{"b", "base64:"}}},
		}},
	}
}

func encode(t testing.TB, m *Manifest) []byte {
	t.Helper()
	data, err := m.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// seal gives body a right checksum.
func seal(body []byte) []byte {
	return append(bytes.Clone(body), trailer(Sum(crc32.Checksum(body, castagnoli)))...)
}

// body is data without its checksum.
func body(data []byte) []byte { return data[:len(data)-len(trailer(0))] }

func TestManifestReadsWhatItWrote(t *testing.T) {
	m := sample()
	data := encode(t, m)
	got, err := Decode("manifest.json", data)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(m, got, cmpopts.EquateEmpty()); d != "" {
		t.Error(d)
	}
	if got.Bytes() != 9 || got.Operator("sink") != got.Vertex(1) || got.Source("src") == nil || got.Operator("nobody") != nil || got.Source("sink") != nil {
		t.Errorf("bytes %d, operator %v, source %v", got.Bytes(), got.Operator("sink"), got.Source("src"))
	}
}

// incremental is a manifest with shared files.
func incremental() *Manifest {
	m := sample()
	t := &m.Vertices[0].Subtasks[0]
	t.File = "shared/7-1-0-2.state"
	t.Older = []OlderFile{{"shared/6-1-0-2.state", 700, 0xabc}, {"shared/3-1-0-1.state", 70_000, 0xdef}}
	return m
}

// chain is an incremental checkpoint that builds on so many files.
func chain(files int) *Manifest {
	m := incremental()
	for s := &m.Vertices[0].Subtasks[0]; len(s.Older) < files; {
		s.Older = append(s.Older, OlderFile{fmt.Sprintf("shared/2-1-%d-1.state", len(s.Older)), 700, 0xabc})
	}
	return m
}

func TestALongChainHasItsOwnFormat(t *testing.T) {
	for files, format := range map[int]string{32: `"format": 3`, 33: `"format": 6`} {
		data := encode(t, chain(files))
		if _, err := Decode("manifest.json", data); err != nil || !bytes.Contains(data, []byte(format)) {
			t.Errorf("%d files: %v, %.30s", files, err, data)
		}
	}
}

// The formats are on disk: these files were written in the formats that their names say, and stay readable.
func TestManifestGolden(t *testing.T) {
	savepoint := sample()
	savepoint.Savepoint = true
	failing := sample()
	failing.Vertices[1].Subtasks[0].FailedRows = 2
	for name, m := range map[string]*Manifest{
		"testdata/manifest-v1.json": sample(), "testdata/manifest-v2.json": savepoint, "testdata/manifest-v3.json": incremental(),
		"testdata/manifest-v6.json": chain(33), "testdata/manifest-v7.json": failing,
	} {
		want, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if got := encode(t, m); !bytes.Equal(got, want) {
			t.Errorf("%s is written differently now; a new format needs a new version:\n%s", name, cmp.Diff(string(want), string(got)))
		}
		got, err := Decode(name, want)
		if err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(m, got, cmpopts.EquateEmpty()); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
}

func TestManifestNoticesEveryDamagedByte(t *testing.T) {
	data := encode(t, sample())
	for i := range data {
		for _, flip := range []byte{1, 0x20, 0x80} { // 0x20 turns letters into capitals, which JSON would forgive
			bad := bytes.Clone(data)
			bad[i] ^= flip
			if _, err := Decode("m", bad); !errors.Is(err, ErrDamaged) {
				t.Fatalf("byte %d ^ %#x: %v", i, flip, err)
			}
		}
		if _, err := Decode("m", data[:i]); !errors.Is(err, ErrDamaged) {
			t.Fatalf("cut to %d bytes: %v", i, err)
		}
		if _, err := Decode("m", append(bytes.Clone(data[:i]), data[i+1:]...)); !errors.Is(err, ErrDamaged) {
			t.Fatalf("without byte %d: %v", i, err)
		}
	}
	if _, err := Decode("m", append(bytes.Clone(data), '\n')); !errors.Is(err, ErrDamaged) {
		t.Errorf("with a byte more: %v", err)
	}
}

func TestManifestIsStrict(t *testing.T) {
	good := string(body(encode(t, sample())))
	for name, edit := range map[string][2]string{
		"unknown field":        {`"term": 5`, `"term": 5, "colour": 1`},
		"kind":                 {`"kind": "periodic"`, `"kind": "savepoint"`},
		"time":                 {`"started": "2023`, `"started": "20x3`},
		"no format":            {`"format": 1`, `"format": 0`},
		"id":                   {`"checkpoint": 7`, `"checkpoint": 0`},
		"job":                  {`"job": "words <1> & 2"`, `"job": ""`},
		"parallelism":          {`"parallelism": 2`, `"parallelism": 3`},
		"index":                {`"index": 1`, `"index": 0`},
		"vertex order":         {`"id": 1,`, `"id": 0,`},
		"key groups":           {`"maxParallelism": 128`, `"maxParallelism": 0`},
		"file outside":         {`1-1-3.state`, `../1-1-3.state`},
		"file of two":          {`1-1-3.state`, `1-0-2.state`},
		"negative size":        {`"size": 4`, `"size": -4`},
		"sum in capitals":      {`"crc32c": "`, `"crc32c": "A`},
		"split in two places":  {`"id": "c"`, `"id": "base64:Yf8="`},
		"reader of no subtask": {`"subtask": 0`, `"subtask": 1`},
		"base64":               {`base64:Yf8=`, `base64:Y!8=`},
		"second object":        {`"term": 5`, `"term": 5}, {"term": 5`},
		"case of a field":      {`"term": 5`, `"Term": 5`},
		"field twice":          {`"term": 5`, `"term": 4, "term": 5`},
		"other spacing":        {`"term": 5`, `"term":  5`},
	} {
		if !strings.Contains(good, edit[0]) {
			t.Fatalf("%s: no %q in\n%s", name, edit[0], good)
		}
		if _, err := Decode("m", seal([]byte(strings.Replace(good, edit[0], edit[1], 1)))); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestManifestOfANewerRelease(t *testing.T) {
	b := body(encode(t, sample()))
	b = bytes.Replace(b, []byte(`"format": 1`), []byte(`"format": 8, "colours": [1]`), 1)
	_, err := Decode("words/chk-7/manifest.json", seal(b))
	want := "words/chk-7/manifest.json: written by a newer release: its format is 8 and this release reads up to 7: " +
		"restore it with the release that wrote it, or upgrade"
	if !errors.Is(err, ErrNewer) || errors.Is(err, ErrDamaged) || err.Error() != want {
		t.Error(err)
	}
}

func TestManifestTimes(t *testing.T) {
	for _, at := range []flow.Time{flow.MinTime, flow.MaxTime, 0, -1, 1, 253402300799999, 253402300800000, -62135596800000, -62135596800001} {
		m := sample()
		m.Started = at
		got, err := Decode("m", encode(t, m))
		if err != nil || got.Started != at {
			t.Errorf("%d came back as %d: %v", int64(at), int64(got.Started), err)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(body(encode(f, sample())))
	f.Add([]byte(`{"format":1`))
	f.Add([]byte(``))
	sp := sample()
	sp.Savepoint = true
	f.Add(body(encode(f, sp)))
	small := sample()
	small.Sources, small.Vertices = nil, small.Vertices[:1]
	f.Add(body(encode(f, small)))
	f.Fuzz(func(t *testing.T, b []byte) {
		if _, err := Decode("m", b); err != nil && !errors.Is(err, ErrDamaged) && !errors.Is(err, ErrNewer) {
			t.Fatalf("raw: %v", err)
		}
		data := seal(b)
		m, err := Decode("m", data)
		if err != nil {
			if !errors.Is(err, ErrDamaged) && !errors.Is(err, ErrNewer) {
				t.Fatal(err)
			}
			return
		}
		if again := encode(t, m); !bytes.Equal(again, data) { // I7
			t.Fatalf("taken:\n%s\nwritten:\n%s", data, again)
		}
	})
}

// What is decoded must not take many times the memory of its bytes.
func TestDecodeIsBounded(t *testing.T) {
	good := string(body(encode(t, sample())))
	for name, many := range map[string]string{"null": "null,", "empty objects": "{},"} {
		bad := strings.Replace(good, `"subtasks": [`, `"subtasks": [`+strings.Repeat(many, 1<<20), 1)
		data := seal([]byte(bad))
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := Decode("m", data)
		runtime.ReadMemStats(&after)
		allocated := int64(after.TotalAlloc - before.TotalAlloc)
		if !errors.Is(err, ErrDamaged) || allocated > 8*int64(len(bad)) {
			t.Errorf("%s: %v, with %d bytes for %d", name, err, allocated, len(bad))
		}
	}
}

// A reference comes from a command line or a request: whatever it is, it names nothing that it does not show.
func FuzzParseRef(f *testing.F) {
	for _, s := range []string{
		"latest", "7", "chk-7", ".", "a/b", "a/chk-9/", "../x", "", "./", ".//etc", "/etc", "chk-99999999999999999999",
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, ref string) {
		dir, id, err := parseRef(ref, Expect{Job: "words"})
		if err == nil && (!Outside(ref) && checkDir(dir) != nil || Outside(dir) != Outside(ref) || id < 0) {
			t.Fatalf("%q is %q and %v", ref, dir, id)
		}
	})
}

func FuzzSumAndTime(f *testing.F) {
	for _, s := range []string{"00000000", "f00dcafe", "F00DCAFE", "+1234567", "min", "max", "-1", "2026-01-01T00:00:00.000Z"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var sum Sum
		if sum.UnmarshalText([]byte(text)) == nil && sum.String() != text {
			t.Fatalf("%q is %v", text, sum)
		}
		if at, err := parseTime(text); err == nil {
			if again, err := parseTime(at.String()); err != nil || again != at {
				t.Fatalf("%q is %v and then %v: %v", text, at, again, err)
			}
		}
	})
}

// A state file may be anything: Inspect takes it, or says that it is damaged.
func FuzzInspect(f *testing.F) {
	var b bytes.Buffer
	snap := &state.Snapshot{}
	snap.AddBytes(state.Section{Operator: "count", Name: "n", Kind: state.Keyed, Format: "f", KeyGroup: 3}, []byte("three"))
	if _, _, err := snap.WriteFile(&b); err != nil {
		f.Fatal(err)
	}
	f.Add(b.Bytes())
	f.Add([]byte("WEIRSNP1"))
	f.Fuzz(func(t *testing.T, data []byte) {
		s := NewMemory(nil)
		s.Put("chk-7/1-0-2.state", data)
		s.Put("chk-7/1-1-3.state", b.Bytes())
		held, err := Inspect(s, "chk-7", sample(), []string{"count", "gone"})
		if err != nil && !IsDamage(err) || err == nil && (!held["count"].Keyed || held["gone"] != Held{}) {
			t.Fatalf("%v %v", held, err)
		}
	})
}

func FuzzSplitID(f *testing.F) {
	for _, s := range []string{"", "a", "\xff", "base64:", "base64:YQ=="} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		b, err := SplitID(s).MarshalText()
		if err != nil {
			t.Fatal(err)
		}
		var got SplitID
		if err := got.UnmarshalText(b); err != nil || string(got) != s {
			t.Fatalf("%q came back as %q: %v", s, got, err)
		}
	})
}

// big is a manifest of 1,000 subtasks and 10,000 splits.
func big() *Manifest {
	m := sample()
	v := &m.Vertices[1]
	v.Parallelism, v.Subtasks = 1000, nil
	for i := range v.Parallelism {
		s := flow.SubtaskID{Vertex: 1, Index: i}
		v.Subtasks = append(v.Subtasks, SubtaskState{Index: i, Attempt: 1, File: StateFile(s, 1), Size: 1 << 20, Sum: Sum(i)})
	}
	for i := range 10_000 {
		m.Sources[0].Pending = append(m.Sources[0].Pending, SplitState{ID: SplitID(fmt.Sprint("split-", i)), State: []byte("/data/part-0001.json.gz@0")})
	}
	return m
}

func BenchmarkManifestEncode(b *testing.B) {
	m := big()
	b.SetBytes(int64(len(encode(b, m))))
	b.ReportAllocs()
	for b.Loop() {
		encode(b, m)
	}
}

func BenchmarkManifestDecode(b *testing.B) {
	data := encode(b, big())
	b.SetBytes(int64(len(data)))
	b.ReportAllocs()
	for b.Loop() {
		if _, err := Decode("m", data); err != nil {
			b.Fatal(err)
		}
	}
}

// Only in-flight data raises the format, so that earlier releases refuse exactly the checkpoints that they would misread.
func TestManifestWithInFlightData(t *testing.T) {
	m := sample()
	m.Vertices[1].Subtasks[1].InFlight = 3
	data := encode(t, m)
	read, err := Decode("manifest.json", data)
	if err != nil || read.InFlight() != 3 || !bytes.Contains(data, []byte(`"format": 5`)) {
		t.Errorf("%v:\n%s", err, data)
	}
	for what, change := range map[string]func(*Manifest){
		"a savepoint":              func(m *Manifest) { m.Savepoint = true },
		"a last checkpoint":        func(m *Manifest) { m.Kind = flow.Stop },
		"a subtask without a file": func(m *Manifest) { m.Vertices[0].Subtasks[0].InFlight = 6 },
	} {
		m := sample()
		m.Vertices[1].Subtasks[1].InFlight = 3
		if change(m); m.Validate() == nil {
			t.Errorf("in-flight data is accepted in %s", what)
		}
	}
}
