package pebbledb

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/weirstream/weir/state"
)

// All tasks are held up, so any wait would end as a stalled disk.
func TestNeitherBarriersNorLookupsWaitForIngestions(t *testing.T) {
	const keys = 400
	d, m, key := open(t, tiny(t, vfs.NewMem(), "state")), plain{}, func(i int) []byte { return keyOf(0, i) }
	fill(t, d, m, 0, 0, keys, "old")
	u := d.NewUpload()
	must(t, u.Freeze(0))
	for i := 0; i < keys; i += 2 {
		if m[string(key(i))] = "from the checkpoint"; i%10 == 0 {
			delete(m, string(key(i)))
		}
		must(t, u.Add(key(i), []byte(m[string(key(i))]), i%10 == 0))
	}
	_, _, err := u.Write(state.RunTarget{Write: func([]byte) error { return nil }})
	must(t, err)
	u.Release()
	must(t, d.Work())

	proceed := make(chan struct{})
	d.after(func() { <-proceed })
	must(t, u.Install(state.SharedFile{}, func(int, []byte, []byte) (some, all bool) { return true, true }))
	fill(t, d, m, 0, 9, 13, "newer")
	next := d.NewUpload()
	defer next.Release()
	must(t, next.Freeze(0))
	d.ReadAhead(keys/2, key)
	expectGets(t, d, m, keys, key)

	close(proceed)
	expect(t, d.Scan, m, first, firstEnd)
	expectGets(t, d, m, keys, key)
}

// Otherwise each ingestion would make several serial requests, and the next checkpoint would wait for them.
func TestRowsAreEvictedOnlyAfterTheirIngestion(t *testing.T) {
	e := lazy(t, vfs.NewMem(), "state")
	e.DiskLimit = func() int64 { return 1 }
	d, store := open(t, e), new(FakeStore)
	d.options.DisableTableStats = true
	d.ReadFrom(store.Remote(nil))
	must(t, d.open())
	u, file := d.NewUpload(), state.SharedFile{Name: "1"}
	must(t, u.Freeze(0))
	must(t, u.Add(keyOf(0, 1), []byte("a"), false))
	_, _, err := u.Write(state.RunTarget{Name: "1", Write: func(b []byte) error { store.Put("1", append(store.Get("1"), b...)); return nil }})
	must(t, err)
	u.Release()
	d.Completed([]state.SharedFile{file})
	must(t, u.Install(file, func(int, []byte, []byte) (some, all bool) { return true, true }))
	if must(t, d.await(d.last)); store.reads.Load() > 0 || e.used() > 0 {
		t.Errorf("%d requests, and %d bytes are left on the disk", store.reads.Load(), e.used())
	}
}
