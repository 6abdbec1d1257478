package pebbledb

import (
	"iter"
	"maps"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"github.com/weirstream/weir/state"
)

// view is a database as it was. An iterator holds its sstables and memtables. It implements state.DiskView.
type view struct {
	database *database
	layouts  []layout
	opened   *task // nil if the database had nothing

	// mu guards what follows.
	mu      sync.Mutex
	base    *pebble.Iterator // each scan has a clone, because a visitor may read the view again
	readers int
	closed  bool
	freed   chan struct{}
}

// View implements state.Disk. It does not wait for the flushes that it needs: its first scan does.
func (d *database) View() (state.DiskView, error) {
	if d.flushAll(); d.failure() != nil {
		return nil, d.failure()
	}
	if d.layouts == nil {
		for _, t := range d.tables {
			d.layouts = append(d.layouts, t.layout)
		}
	}
	v := &view{database: d, layouts: d.layouts, freed: make(chan struct{})}
	if d.db == nil {
		return v, nil
	}
	d.viewsMu.Lock()
	defer d.viewsMu.Unlock()
	d.views[v] = true
	v.opened = d.queue(func() (err error) {
		v.mu.Lock()
		defer v.mu.Unlock()
		if !v.closed {
			v.base, err = d.db.NewIter(nil)
		}
		return err
	})
	return v, nil
}

// closeViews ends the views that are still open, and waits for their scans. These stop at their next entry.
func (d *database) closeViews() {
	d.viewsMu.Lock()
	open := slices.Collect(maps.Keys(d.views))
	d.viewsMu.Unlock()
	for _, v := range open {
		_ = v.Close() // it cannot fail
		<-v.freed
	}
}

// Scan implements state.DiskView.
func (v *view) Scan(from, to []byte, visit func(key, value []byte) error) error {
	d := v.database
	number, keys := rangeOf(from, to)
	if err := d.await(v.opened); err != nil || v.opened == nil || number >= len(v.layouts) {
		return uploadError(err)
	}
	it, err := v.clone()
	if err != nil {
		return uploadError(err)
	}
	defer v.release(it)
	stopped, err := scan(it, v.layouts[number], keys, from[:numberBytes], func(key, value []byte) error {
		if err := d.failure(); err != nil {
			return uploadError(err)
		}
		return visit(key, value)
	})
	if err != nil {
		return uploadError(d.fail(err))
	}
	return stopped
}

// uploadError makes a failure of the disk fail the subtask, and not only its checkpoint.
func uploadError(err error) error {
	if err == nil || err == errEnded {
		return err
	}
	return &state.DiskError{Err: err}
}

func (v *view) clone() (*pebble.Iterator, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.closed {
		return nil, errEnded
	}
	it, err := v.base.Clone(pebble.CloneOptions{})
	if err == nil {
		v.readers++
	}
	return it, err
}

func (v *view) release(it *pebble.Iterator) {
	_ = it.Close() // scan has returned its error
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.readers--; v.closed && v.readers == 0 {
		v.free()
	}
}

// free is called once, with mu held.
func (v *view) free() {
	if v.base != nil {
		_ = v.base.Close() // it has read nothing
	}
	close(v.freed)
	v.database.viewsMu.Lock()
	defer v.database.viewsMu.Unlock()
	delete(v.database.views, v)
}

// Find implements state.DiskView.
func (v *view) Find(prefixes iter.Seq[[]byte], visit func(key, value []byte) error) error {
	var end []byte
	for p := range prefixes {
		end = append(end[:0], p...)
		for end[len(end)-1] == 0xff { // no table has the highest number
			end = end[:len(end)-1]
		}
		end[len(end)-1]++
		if err := v.Scan(p, end, visit); err != nil {
			return err
		}
	}
	return nil
}

// Close implements state.DiskView.
func (v *view) Close() error {
	v.mu.Lock()
	defer v.mu.Unlock()
	if !v.closed {
		if v.closed = true; v.readers == 0 {
			v.free()
		}
	}
	return nil
}
