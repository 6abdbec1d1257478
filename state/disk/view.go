package disk

import (
	"errors"
	"iter"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/weirstream/weir/state"
)

// view is an area as it was.
type view struct {
	area  *area
	ended atomic.Bool // it is closed or about to be: whoever reads stops

	// mu keeps Close from releasing what follows while it is read. A visitor may read the view again.
	mu       sync.Mutex
	readers  int
	trees    [][]span
	segments []*segment
}

var errEnded = errors.New("state on disk: the subtask has ended")

// View implements state.Disk.
func (a *area) View() (state.DiskView, error) {
	if a.flushTo(0); a.failed != nil {
		return nil, a.failed
	}
	v := a.newView()
	for _, t := range a.trees {
		v.trees = append(v.trees, t.freeze())
	}
	v.pin(a.segments...)
	return v, nil
}

// newView makes an empty view, which ends with the area at the latest.
func (a *area) newView() *view {
	v := &view{area: a}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.views[v] = true
	return v
}

// pin keeps files until the view is closed and not read any more.
func (v *view) pin(segments ...*segment) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, s := range segments {
		if (v.readers > 0 || !v.ended.Load()) && !slices.Contains(v.segments, s) {
			s.refs.Add(1)
			v.segments = append(v.segments, s)
		}
	}
}

func (a *area) endViews() {
	a.mu.Lock()
	open := slices.Collect(maps.Keys(a.views))
	a.mu.Unlock()
	for _, v := range open {
		_ = v.Close() // it cannot fail
	}
}

// Scan implements state.DiskView.
func (v *view) Scan(from, to []byte, visit func(key, value []byte) error) error {
	v.use(1)
	defer v.use(-1)
	if v.ended.Load() {
		return errEnded
	}
	if tableOf(from) >= len(v.trees) {
		return nil
	}
	m, spans := newMerger(), v.trees[tableOf(from)]
	defer m.release()
	var visitErr error
	keys, each := within(from, to), withTable(from, func(key, value []byte) error {
		visitErr = visit(key, value)
		return visitErr
	})
	for _, s := range spans[spanOf(spans, keys.from):] {
		if !before(s.from, keys.to) {
			break
		}
		if v.ended.Load() {
			return errEnded
		}
		if err := m.scan(s.runs, keys.from, keys.to, each); visitErr != nil {
			return err
		} else if err != nil {
			return &state.DiskError{Err: err} // it fails the subtask, and not only the checkpoint
		}
	}
	return nil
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

// use counts readers. The last to leave a closed view releases its files.
func (v *view) use(readers int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.readers += readers; v.readers > 0 || !v.ended.Load() {
		return
	}
	for _, s := range v.segments {
		s.unref()
	}
	v.trees, v.segments = nil, nil
}

// Close implements state.DiskView.
func (v *view) Close() error {
	v.ended.Store(true)
	v.use(0)
	v.area.mu.Lock()
	defer v.area.mu.Unlock()
	delete(v.area.views, v)
	return nil
}
