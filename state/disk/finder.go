package disk

import (
	"bytes"
	"sort"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk/internal/packing"
)

func init() { state.RegisterFinder(false, openFinder) }

// finder implements state.RunFinder. It keeps the indexes and filters that it has needed, so a lookup reads one page.
type finder struct {
	files  []*segment
	spans  []storedSpan
	runs   [][]*run // by span, as its extents; nil for one that was not needed yet
	cursor cursor
}

// runPlace identifies a run across checkpoints.
type runPlace struct {
	file   string
	offset int64
}

func openFinder(s state.StoredRuns, previous state.RunFinder) (state.RunFinder, error) {
	spans, err := parseDirectory(s)
	if err != nil {
		return nil, err
	}
	known := map[runPlace]*run{}
	if old, ok := previous.(*finder); ok {
		for _, runs := range old.runs {
			for _, r := range runs {
				if r != nil {
					known[runPlace{r.segment.name, r.offset}] = r
				}
			}
		}
	}
	f := &finder{spans: spans}
	for _, file := range s.Files {
		f.files = append(f.files, inStore(file))
	}
	for _, span := range spans {
		runs := make([]*run, len(span.runs))
		for i, e := range span.runs {
			if runs[i] = known[runPlace{f.files[e.File].name, e.Data.Offset}]; runs[i] != nil {
				runs[i].segment = f.files[e.File]
			}
		}
		f.runs = append(f.runs, runs)
	}
	return f, nil
}

func (f *finder) Find(key []byte) (_ []byte, err error) {
	if len(f.spans) == 0 {
		return nil, nil
	}
	span := sort.Search(len(f.spans)-1, func(i int) bool { return bytes.Compare(f.spans[i+1].from, key) > 0 })
	signature, short := signatureOf(flow.HashBytes(key)), abbreviate(key)
	for i, r := range f.runs[span] { // the newest first
		if r == nil {
			if r, err = f.readIndex(f.spans[span].runs[i]); err != nil {
				return nil, err
			}
			f.runs[span][i] = r
		}
		if short < r.least || short > r.most || !r.filter.block(&signature).has(&signature) {
			continue
		}
		switch v, err := f.cursor.get(r, r.pageOf(key), key); {
		case err != nil || v != nil && v.Deleted():
			return nil, err
		case v != nil:
			return v.Value(), nil
		}
	}
	return nil, nil
}

func (f *finder) readIndex(e packing.Extent) (*run, error) {
	index := make([]byte, e.Index.Size)
	if err := f.files[e.File].read(index, e.Index.Offset); err != nil {
		return nil, err
	}
	return parseIndex(f.files[e.File], e, index, true)
}

func (f *finder) Close() error { return nil }
