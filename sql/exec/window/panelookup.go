package window

import (
	"cmp"
	"slices"
	"sort"

	"github.com/weirstream/weir/sql/exec/opspec"
)

// This file finds or creates the pane to which a row is added. v.all has the open panes of the row's key, sorted by
// time. The key has one timer, for the window that ends at v.next. o.fired is the time up to which windows have ended,
// and LastTime(end) is when the window with that end does. For sessions, window.Size is the gap.

// paneOf returns the pane of key k of the batch for the local time ms, and creates it if necessary. It returns nil if
// the time is late.
func (o *paneAggregate) paneOf(k int, v *keyPanes, ms int64) *pane {
	w, last := o.window, len(v.all)-1
	switch {
	case last >= 0 && v.all[last].start <= ms && ms < v.all[last].end: // most rows belong to the newest pane
		p := &v.all[last]
		if w.Kind == opspec.Session {
			p.end = max(p.end, ms+w.Size)
		}
		return p
	case w.Kind == opspec.Session:
		return o.sessionPane(o.batchKeys.Keys[k], v, ms)
	}
	return o.stepPane(o.batchKeys.Keys[k], v, ms)
}

// stepPane is paneOf for windows with a fixed step. It returns nil if all windows that contain ms have ended.
func (o *paneAggregate) stepPane(key string, v *keyPanes, ms int64) *pane {
	w := o.window
	start := w.Floor(ms, w.Step)
	at, found := slices.BinarySearchFunc(v.all, start, func(p pane, start int64) int { return cmp.Compare(p.start, start) })
	if found {
		return &v.all[at]
	}
	// Go through the ends of the windows that contain the pane, and find the first that is still open.
	for end := start + w.Step; o.startOf(end) <= start; end += w.Step {
		if w.LastTime(end) > o.fired {
			return o.insertPane(key, v, at, pane{start: start, end: start + w.Step}, end)
		}
	}
	return nil
}

// sessionPane is paneOf for sessions, and merges the sessions that the new row connects. It returns nil if the row
// would start a session that has already ended.
func (o *paneAggregate) sessionPane(key string, v *keyPanes, start int64) *pane {
	end := start + o.window.Size
	// The row alone is the session [start, end). Find the first session that does not end before it.
	at := sort.Search(len(v.all), func(i int) bool { return v.all[i].end >= start })
	if at == len(v.all) || v.all[at].start > end { // the row touches no session
		if o.window.LastTime(end) <= o.fired {
			return nil
		}
		return o.insertPane(key, v, at, pane{start: start, end: end}, end)
	}
	p := &v.all[at]
	p.start, p.end = min(p.start, start), max(p.end, end)
	if at+1 < len(v.all) && v.all[at+1].start <= end { // the row closes the gap to the next session
		o.flushRows() // collected rows may point to the accumulators that are merged away
		if o.pages.anyPaged(v.all[at : at+2]) {
			o.pages.absorb(key, v, p.accs, v.all[at+1:at+2])
		} else {
			o.aggs.Merge(p.accs, v.all[at+1].accs)
		}
		p.end = v.all[at+1].end
		v.all = slices.Delete(v.all, at+1, at+2)
	}
	return p
}

// insertPane inserts p at index at, with fresh accumulators. end is the end of the first open window that contains it.
func (o *paneAggregate) insertPane(key string, v *keyPanes, at int, p pane, end int64) *pane {
	if v.empty() || end < v.next {
		o.schedule(key, v, end)
	}
	p.accs = o.aggs.NewGroup()
	v.all = slices.Insert(v.all, at, p)
	return &v.all[at]
}

// schedule sets the key's timer for the window with the given end.
func (o *paneAggregate) schedule(key string, v *keyPanes, end int64) {
	v.next = end
	o.timers.Add(o.window.LastTime(end), key)
}
