package disk

import (
	"cmp"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const (
	// segmentShare is which part of an area's bytes a file takes before the next one is begun. It bounds the open files.
	segmentShare = 16
	// writeAttempts is how often a write is tried.
	writeAttempts = 2
)

// segment is a file of runs. It is only appended to.
type segment struct {
	fs         vfs.FS
	name       string
	file       vfs.File
	size, live int64        // bytes in all, and of runs that the area still has
	refs       atomic.Int32 // the area, views and scans
}

func (s *segment) read(into []byte, offset int64) error {
	if n, err := s.file.ReadAt(into, offset); n < len(into) {
		return fmt.Errorf("read %d bytes at byte %d of %s: %w", len(into), offset, s.name, err)
	}
	return nil
}

// unref deletes the file when nobody needs it. A file that cannot be deleted now goes with the store's directory.
func (s *segment) unref() {
	if s.refs.Add(-1) == 0 {
		_ = s.file.Close()
		_ = s.fs.Remove(s.name)
	}
}

// place writes the bytes of a run of t to a file.
func (a *area) place(t *tree, r *run, data []byte) (err error) {
	for range writeAttempts {
		if r.segment, err = a.writable(); err != nil {
			continue
		}
		s, n := r.segment, int64(len(data))
		if _, err = s.file.WriteAt(data, s.size); err != nil {
			continue
		}
		r.offset = s.size
		s.size, s.live, a.size, a.live = s.size+n, s.live+n, a.size+n, a.live+n
		t.bytes, t.frozen = t.bytes+n, nil
		a.account(r.memory())
		return nil
	}
	return fmt.Errorf("write in %s: %w", a.store.dir, err)
}

// writable is the file that the next run goes to.
func (a *area) writable() (*segment, error) {
	st := a.store
	if n := len(a.segments); n > 0 && a.segments[n-1].size < max(st.sizes.segment, a.live/segmentShare) {
		return a.segments[n-1], nil
	}
	name := st.fs.PathJoin(st.dir, fmt.Sprintf("%06d.runs", st.lastFile.Add(1)))
	file, err := st.fs.OpenReadWrite(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, err
	}
	s := &segment{fs: st.fs, name: name, file: file}
	s.refs.Store(1)
	a.segments = append(a.segments, s)
	return s, nil
}

// free forgets runs of t, and the files that have no others.
func (a *area) free(t *tree, runs []*run) {
	t.frozen = nil
	for _, r := range runs {
		s, n := r.segment, int64(r.size())
		s.live, a.live, t.bytes = s.live-n, a.live-n, t.bytes-n
		a.account(-r.memory())
		if s.live == 0 {
			a.size -= s.size
			a.segments = slices.DeleteFunc(a.segments, func(o *segment) bool { return o == s })
			s.unref()
		}
	}
}

// reclaim moves some runs out of the emptiest file, if the files are more than twice as large as their runs.
func (a *area) reclaim() {
	z := a.store.sizes
	if a.failed != nil || a.size <= 2*(a.live+z.segment) {
		return
	}
	victim := slices.MinFunc(a.segments, func(x, y *segment) int {
		return cmp.Compare(float64(x.live)/float64(x.size), float64(y.live)/float64(y.size))
	})
	var data []byte
	left := stallPartitions * z.partition
	for _, t := range a.trees {
		for _, p := range t.partitions {
			for i, r := range p.runs {
				if r.segment != victim {
					continue
				}
				data = slices.Grow(data[:0], r.size())[:r.size()]
				a.failed = a.move(p, i, data)
				if left -= len(data); a.failed != nil || left <= 0 {
					return
				}
			}
		}
	}
}

// move copies run i of p to the newest file. data has the size of the run.
func (a *area) move(p *partition, i int, data []byte) error {
	moved := *p.runs[i]
	if err := moved.segment.read(data, moved.offset); err != nil {
		return err
	}
	if err := a.place(p.tree, &moved, data); err != nil {
		return err
	}
	a.free(p.tree, p.runs[i:i+1])
	p.runs = slices.Clone(p.runs)
	p.runs[i] = &moved
	return nil
}
