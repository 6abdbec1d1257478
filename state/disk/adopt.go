package disk

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/weirstream/weir/state"
)

const (
	// fetchBytes is about how many bytes of runs are fetched with one read.
	fetchBytes = 1 << 20
	// fetchGap is how many bytes between two runs are read along, to spare a read.
	fetchGap = 16 << 10
	// fetchAhead is how many reads are under way at once.
	fetchAhead = 4
)

// wanted is a run that is being adopted.
type wanted struct {
	extent
	oldest bool // of its partition
	into   **run
}

// Adopt implements state.SharingDisk. Only the two partitions that the range ends in are written anew.
func (a *area) Adopt(table int, stored state.StoredRuns, from, to []byte) error {
	all, err := parseDirectory(stored)
	if err = cmp.Or(a.failed, err); err != nil {
		return err
	}
	t, keys := a.tree(table), keyRange{append([]byte{}, from...), to}
	first, end := overlapping(all, keys)
	spans, byFile := make([]span, end-first), make([][]wanted, len(stored.Files))
	for i, s := range all[first:end] {
		spans[i] = span{bytes.Clone(slices.MaxFunc([][]byte{s.from, keys.from}, bytes.Compare)), make([]*run, len(s.runs))}
		for k, e := range s.runs {
			byFile[e.file] = append(byFile[e.file], wanted{e, k == len(s.runs)-1, &spans[i].runs[k]})
		}
	}
	for i, runs := range byFile {
		if a.failed = a.take(t, stored.Files[i], runs); a.failed != nil {
			return a.failed
		}
	}
	for _, s := range spans {
		if len(s.runs) == 0 {
			continue
		}
		p := t.extend(s)
		if _, inside := keys.covers(s.runs); !inside {
			a.mergeAll(p, func(key []byte) bool { return !keys.has(key) })
		} else if a.toMerge(p.runs) > 0 {
			a.schedule(p)
		}
	}
	return a.failed
}

// extend adds a partition behind all keys of t.
func (t *tree) extend(s span) *partition {
	if p := t.partitions[0]; len(t.partitions) == 1 && len(p.runs) == 0 {
		p.runs = s.runs
		return p
	}
	p := &partition{span: s, tree: t}
	t.partitions, t.starts = append(t.partitions, p), append(t.starts, abbreviate(s.from))
	return p
}

// take makes some runs of a checkpoint's file runs of t.
func (a *area) take(t *tree, f state.RunFile, runs []wanted) error {
	if len(runs) == 0 {
		return nil
	}
	slices.SortFunc(runs, func(x, y wanted) int { return cmp.Compare(x.offset, y.offset) })
	if err := a.download(t, f, a.takeLinked(t, f.Path, runs)); err != nil {
		return err
	}
	if f.Shared == (state.SharedFile{}) {
		return nil
	}
	in := a.adopted[f.Shared]
	if in == nil {
		in = &storedFile{SharedFile: f.Shared}
		a.adopted[f.Shared] = in
	}
	for _, w := range runs {
		in.share += w.pages + w.index
		(*w.into).stored.Store(&place{in, w.extent})
	}
	return nil
}

// takeLinked reads the indexes of runs from a hard link to the file at path, and leaves their pages there. It returns the runs for which that has failed.
func (a *area) takeLinked(t *tree, path string, runs []wanted) (rest []wanted) {
	s := a.link(path)
	if s == nil {
		return runs
	}
	s.refs.Add(1)
	defer s.unref()
	for _, w := range runs { // the disk fetches them side by side, where the cache does not have them
		_ = s.file.Prefetch(w.offset+w.pages, w.index) // it is a hint
	}
	var index []byte
	for i, w := range runs {
		index = slices.Grow(index[:0], int(w.index))[:w.index]
		err := s.read(index, w.offset+w.pages)
		if err == nil {
			*w.into, err = parseIndex(s, w.extent, index, a.store.layout(w.oldest).filter)
		}
		if err != nil {
			return runs[i:] // the store decides whether the checkpoint is damaged, or only this copy
		}
		a.join(s)
		s.size, a.size = s.size+w.pages, a.size+w.pages
		a.count(t, *w.into)
	}
	return nil
}

// link is the file at path as one of the store's; nil if it is on another file system, or suspect. The link keeps it when its checkpoint is deleted.
func (a *area) link(path string) *segment {
	st := a.store
	if _, suspect := st.suspects.Load(path); suspect || path == "" {
		return nil
	}
	if i := slices.IndexFunc(a.segments, func(s *segment) bool { return s.linked == path }); i >= 0 {
		return a.segments[i]
	}
	name := st.nextName()
	if st.fs.Link(path, name) != nil {
		return nil
	}
	file, err := st.fs.Open(name)
	if err != nil {
		_ = st.fs.Remove(name) // or it goes with the store's directory
		return nil
	}
	return &segment{store: st, name: name, reader: file, file: file, linked: path, sealed: true}
}

// transfer is adjacent runs that are fetched with one read.
type transfer struct {
	piece
	runs []wanted
	done chan error
}

// start begins to fetch the first of runs, and returns the others.
func (x *transfer) start(f state.RunFile, runs []wanted) (rest []wanted) {
	n, end := 1, runs[0].end()
	for ; n < len(runs) && runs[n].offset-end <= fetchGap && runs[n].end()-runs[0].offset <= fetchBytes; n++ {
		end = max(end, runs[n].end())
	}
	x.runs, x.done = runs[:n], make(chan error, 1)
	// It ends with its one read, and download waits for it.
	go func() { x.done <- x.fetch(f, runs[0].offset, end) }()
	return runs[n:]
}

// download copies runs into the area's files, and checks each page.
func (a *area) download(t *tree, f state.RunFile, runs []wanted) (err error) {
	var underWay []*transfer
	for len(underWay) < fetchAhead && len(runs) > 0 {
		x := new(transfer)
		runs, underWay = x.start(f, runs), append(underWay, x)
	}
	for ; len(underWay) > 0; underWay = underWay[1:] {
		x := underWay[0]
		if err = cmp.Or(err, <-x.done); err == nil {
			err = a.placeFetched(t, x)
		}
		if err == nil && len(runs) > 0 {
			runs, underWay = x.start(f, runs), append(underWay, x)
		}
	}
	return err
}

func (a *area) placeFetched(t *tree, x *transfer) error {
	for _, w := range x.runs {
		r, pages, err := x.run(w.extent, a.store.layout(w.oldest).filter)
		if err == nil {
			err = r.verify(pages)
		}
		if err == nil {
			err = a.place(t, r, pages)
		}
		if err != nil {
			return err
		}
		*w.into = r
	}
	return nil
}
