package checkpoint

import (
	"sort"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

const (
	// fetchBytes is the least size of a block; it has less than twice as much. Smaller reads are left to the store, which reads ahead by itself.
	fetchBytes = 1 << 20
	// fetchAhead is how many blocks of a file are fetched at once.
	fetchAhead = 4
)

// prefetcher reads a state file for a subtask that is restored. While the subtask decodes one block, the next ones of the same state are fetched in
// parallel. It fetches nothing of other key groups. One goroutine uses it.
type prefetcher struct {
	File
	blocks []*block // in the order of the file
}

// block is a part of adjacent sections of one state.
type block struct {
	from, to int64
	next     *block        // of the same state
	done     chan struct{} // closed when data and err are set; nil while the block is not asked for
	data     []byte
	err      error
}

// plan cuts the sections of some key groups into blocks.
func (p *prefetcher) plan(f *state.SnapshotFile, groups flow.KeyGroupRange) {
	var name [2]string
	var from, to int64
	last := map[[2]string]*block{}
	cut := func() {
		for n := (to - from) / fetchBytes; n > 0; n-- {
			b := &block{from: from, to: from + (to-from)/n}
			if before := last[name]; before != nil {
				before.next = b
			}
			p.blocks, last[name], from = append(p.blocks, b), b, b.to
		}
	}
	f.Extents(func(s state.Section, offset, size int64) {
		if s.Kind != state.Keyed || !groups.Contains(s.KeyGroup) {
			return
		}
		if of := [2]string{s.Operator, s.Name}; of != name || offset != to {
			cut()
			name, from = of, offset
		}
		to = offset + size
	})
	cut()
}

// ReadAt implements io.ReaderAt.
func (p *prefetcher) ReadAt(into []byte, offset int64) (read int, err error) {
	for read < len(into) {
		at := offset + int64(read)
		i := sort.Search(len(p.blocks), func(i int) bool { return p.blocks[i].to > at })
		if i == len(p.blocks) || p.blocks[i].from > at {
			n, err := p.File.ReadAt(into[read:], at)
			return read + n, err
		}
		b := p.blocks[i]
		for ahead, n := b, 0; ahead != nil && n < fetchAhead; ahead, n = ahead.next, n+1 {
			p.fetch(ahead)
		}
		if <-b.done; b.err != nil {
			return read, b.err
		}
		if read += copy(into[read:], b.data[at-b.from:]); offset+int64(read) == b.to {
			b.done, b.data = nil, nil
		}
	}
	return read, nil
}

func (p *prefetcher) fetch(b *block) {
	if b.done != nil {
		return
	}
	b.done, b.data = make(chan struct{}), make([]byte, b.to-b.from)
	// It ends with its one read, and Close waits for it.
	go func() {
		defer close(b.done)
		if n, err := p.File.ReadAt(b.data, b.from); n < len(b.data) {
			b.err = err
		}
	}()
}

// Close implements io.Closer.
func (p *prefetcher) Close() error {
	for _, b := range p.blocks {
		if b.done != nil {
			<-b.done
		}
	}
	p.blocks = nil
	return p.File.Close()
}
