package disk

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// In format 1 the index of a run lies right behind its pages, and has a Bloom filter of Pebble. The pages are those of today.

// format1Range is the pages and the index together.
func (e extent) format1Range() byteRange { return byteRange{e.pages.offset, e.size()} }

// parseFormat1 makes a run without a filter, whose pages stay in p.
func parseFormat1(file string, e extent, p *piece) (*run, error) {
	return parseIndex(&segment{name: file, reader: p}, e, p.bytes(e.index), false)
}

// takeFormat1 copies runs into the area's files, and gives them new filters. The next checkpoint uploads them again, so no directory mixes formats.
func (a *area) takeFormat1(t *tree, f state.RunFile, runs []wanted) error {
	m := newMerger()
	defer m.release()
	var hashes []uint64
	return fetchAll(inStore(f), runs, wanted.format1Range, func(w wanted, data []byte) error {
		r, err := parseFormat1(f.Name, w.extent, &piece{w.pages.offset, data})
		if err != nil {
			return err
		}
		hashes = hashes[:0]
		err = m.versions([]*run{r}, nil, nil, func(key []byte, _ version) error { // this checks each page, too
			hashes = append(hashes, flow.HashBytes(key))
			return nil
		})
		if err != nil {
			return err
		}
		if a.store.layout(w.oldest).filter {
			r.filter = newFilter(hashes)
		}
		*w.into = r
		return a.place(t, r, data[:w.pages.size])
	})
}
