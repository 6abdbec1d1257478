package chunked

import (
	"context"
	"sync"

	"github.com/weirstream/weir/connectors/kit"
)

// Reader reads the pages of a chunk. It returns the error of send, which waits while earlier pages are not emitted yet.
type Reader[Chunk, Page any] func(ctx context.Context, c Chunk, send func(Page) error) error

// chunksPerReader allows for one chunk that is being read, and one that waits.
const chunksPerReader = 2

type task[Chunk, Page any] struct {
	chunk Chunk
	pages chan Page
	err   error // set before pages is closed
}

// Read reads chunks in parallel, and emits their pages in order. So one key is the position of a snapshot, whatever the number of readers.
//
// next returns the chunks, of which there is at least one. It and emit run on the caller's goroutine. A reader's error is returned after
// the pages before it. The readers have ended when Read returns.
func Read[Chunk, Page any](
	ctx context.Context, readers []Reader[Chunk, Page], next func() (_ Chunk, more bool, _ error), emit func(Page) error,
) error {
	ctx, stop := context.WithCancel(ctx)
	// running has the goroutines, which end with ctx and work.
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	work := make(chan *task[Chunk, Page], chunksPerReader*len(readers))
	defer close(work)
	for _, read := range readers {
		running.Go(func() {
			for t := range work {
				t.run(ctx, read)
			}
		})
	}
	var open []*task[Chunk, Page]
	for more := true; more || len(open) > 0; open = open[1:] {
		for more && len(open) < cap(work) {
			chunk, others, err := next()
			if err != nil {
				return err
			}
			t := &task[Chunk, Page]{chunk: chunk, pages: make(chan Page, 1)}
			work <- t
			open, more = append(open, t), others
		}
		for p := range open[0].pages {
			if err := emit(p); err != nil {
				return err
			}
		}
		if open[0].err != nil {
			return open[0].err
		}
	}
	return nil
}

func (t *task[Chunk, Page]) run(ctx context.Context, read Reader[Chunk, Page]) {
	defer close(t.pages)
	t.err = kit.Guard(func() error {
		return read(ctx, t.chunk, func(p Page) error {
			select {
			case t.pages <- p:
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		})
	})
}
