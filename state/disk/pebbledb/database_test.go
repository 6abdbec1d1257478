package pebbledb

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/weirstream/weir/state"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// open returns a disk that is closed when the test ends.
func open(t testing.TB, e *engine) *database {
	d := newDatabase(e)
	t.Cleanup(func() { d.Close() })
	return d
}

func keyOf(table, n int) []byte { return fmt.Appendf([]byte{0, byte(table)}, "%05d", n) }

type scanner func(from, to []byte, visit func(key, value []byte) error) error

// entriesOf lists the entries in a range as key=value.
func entriesOf(scan scanner, from, to []byte) (all []string, err error) {
	err = scan(from, to, func(key, value []byte) error {
		all = append(all, string(key)+"="+string(value))
		return nil
	})
	return all, err
}

type plain map[string]string

func (m plain) scan(from, to []byte, visit func(key, value []byte) error) error {
	for _, k := range slices.Sorted(maps.Keys(m)) {
		if k >= string(from) && k < string(to) {
			_ = visit([]byte(k), []byte(m[k]))
		}
	}
	return nil
}

func expect(t testing.TB, scan scanner, m plain, from, to []byte) {
	t.Helper()
	got, err := entriesOf(scan, from, to)
	must(t, err)
	if want, _ := entriesOf(m.scan, from, to); !slices.Equal(got, want) {
		t.Fatalf("from %q to %q are %d entries, want %d:\n%.500q\n%.500q", from, to, len(got), len(want), fmt.Sprint(got), fmt.Sprint(want))
	}
}

func get(d *database, key []byte) (value string, err error) {
	_, err = d.Get(key, func(v []byte) error { value = string(v); return nil })
	return value, err
}

// The calls of state.Disk, in random order, give the results of a map.
func TestAgainstMap(t *testing.T) {
	const tables, keys = 3, 400
	d, m, rng := open(t, tiny(t, vfs.NewMem(), "state")), plain{}, rand.New(rand.NewPCG(1, 2))
	var view state.DiskView
	var then plain
	var batch [][]byte
	for step := range 6000 {
		table := step / 200 % tables
		key, start, end := keyOf(table, rng.IntN(keys)), []byte{0, byte(table)}, []byte{0, byte(table + 1)}
		if len(batch) > 0 && rng.IntN(2) == 0 {
			key = batch[rng.IntN(len(batch))]
		}
		switch op := rng.IntN(200); {
		case op < 100:
			m[string(key)] = fmt.Sprint("value ", step)
			must(t, d.Put(key, []byte(m[string(key)])))
		case op < 120:
			delete(m, string(key))
			must(t, d.Delete(key))
		case op < 190:
			if got, err := get(d, key); err != nil || got != m[string(key)] {
				t.Fatalf("step %d: %q is %q, want %q: %v", step, key, got, m[string(key)], err)
			}
		case op < 195:
			batch = nil
			for range 20 {
				batch = append(batch, keyOf(table, rng.IntN(keys)))
			}
			d.ReadAhead(len(batch), func(i int) []byte { return batch[i] })
		case op < 197:
			expect(t, d.Scan, m, start, end)
		case op < 198:
			at := rng.IntN(keys)
			middle := keyOf(table, at)
			bounds := [][2][]byte{{start, end}, {start, middle}, {middle, end}, {middle, keyOf(table, at+50)}}[rng.IntN(4)]
			maps.DeleteFunc(m, func(k, _ string) bool { return k >= string(bounds[0]) && k < string(bounds[1]) })
			must(t, d.Drop(bounds[0], bounds[1]))
		case view == nil:
			var err error
			view, err = d.View()
			must(t, err)
			then = maps.Clone(m)
		default:
			expect(t, view.Scan, then, start, end)
			must(t, view.Close())
			view = nil
		}
		must(t, d.Work())
	}
	must(t, d.await(d.last))
	if m := d.db.Metrics(); m.Ingest.Count == 0 || m.Flush.Count == 0 {
		t.Errorf("%d ingestions, %d flushes", m.Ingest.Count, m.Flush.Count)
	}
}

func TestViewEndsWithItsSubtask(t *testing.T) {
	d := open(t, tiny(t, vfs.NewMem(), "state"))
	fill(t, d, plain{}, 0, 0, 100, "a")
	view, err := d.View()
	must(t, err)
	err = view.Scan(keyOf(0, 0), keyOf(0, 100), func(_, _ []byte) error { return d.Close() })
	if !errors.Is(err, errEnded) {
		t.Errorf("the scan ended with %v", err)
	}
}

// fill writes the keys from ≤ n < to, with values that do not compress well.
func fill(t testing.TB, d *database, m plain, table, from, to int, tag string) {
	t.Helper()
	must(t, tryFill(d, m, table, from, to, tag))
}

func tryFill(d *database, m plain, table, from, to int, tag string) error {
	for n := from; n < to; n++ {
		value := fmt.Sprintf("%s-%x", tag, uint64(n+1)*0x9e3779b97f4a7c15)
		m[string(keyOf(table, n))] = value
		if err := d.Put(keyOf(table, n), []byte(value)); err != nil {
			return err
		}
	}
	return nil
}

// saved is a checkpoint of some tables.
type saved struct {
	directories [][]byte
	files       []state.RunFile // the new one first
	data        []byte          // of the new one
}

func (s saved) table(i int) state.StoredRuns {
	return state.StoredRuns{Directory: s.directories[i], Files: s.files}
}

// save takes a checkpoint that may build on others.
func save(t testing.TB, d *database, name string, tables []int, before ...saved) saved {
	t.Helper()
	s, err := trySave(d, name, tables, before...)
	must(t, err)
	return s
}

func trySave(d *database, name string, tables []int, before ...saved) (s saved, err error) {
	u := d.NewUpload()
	defer u.Release()
	for _, table := range tables {
		if err := u.Freeze(table); err != nil {
			return s, err
		}
	}
	to := state.RunTarget{Name: name, MaxFiles: 32, Write: func(b []byte) error { s.data = append(s.data, b...); return nil }}
	known := map[state.SharedFile]state.RunFile{}
	for _, b := range before {
		for _, f := range b.files {
			if _, ok := known[f.Shared]; !ok {
				to.Older, known[f.Shared] = append(to.Older, f.Shared), f
			}
		}
	}
	var older []state.SharedFile
	if s.directories, older, err = u.Write(to); err != nil {
		return s, err
	}
	own := state.SharedFile{Name: name, Size: int64(len(s.data))}
	s.files = []state.RunFile{{Name: name, Size: own.Size, Reader: bytes.NewReader(s.data), Shared: own}}
	for _, o := range older {
		s.files = append(s.files, known[o])
	}
	return s, u.Install(own, nil)
}
