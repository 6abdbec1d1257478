package iceberg

import (
	"cmp"
	"sync"
	"sync/atomic"

	"github.com/weirstream/weir/connectors/kit"
)

// maxTablesAtOnce is how many tables a subtask seals or commits at once. That work mostly waits for the storage and the catalog, and in
// sequence it could take longer than the checkpoint interval.
const maxTablesAtOnce = 8

// catalogPool runs work on several tables at once. It is for one goroutine at a time.
type catalogPool struct {
	catalog  Catalog
	backends []backend
}

// first returns the connection for work between the calls of each.
func (p *catalogPool) first() backend {
	p.grow(1)
	return p.backends[0]
}

func (p *catalogPool) grow(n int) {
	for len(p.backends) < n {
		p.backends = append(p.backends, p.catalog.connect())
	}
}

// each calls work for 0 to n-1, with a connection that no other call uses meanwhile. After an error it starts no further call.
func (p *catalogPool) each(n int, work func(i int, b backend) error) error {
	errs := make([]error, min(n, maxTablesAtOnce))
	p.grow(len(errs))
	var next atomic.Int64
	// Waits for the workers, which end when no work is left.
	var workers sync.WaitGroup
	for w := range errs {
		workers.Go(func() {
			for i := next.Add(1) - 1; i < int64(n); i = next.Add(1) - 1 {
				errs[w] = kit.Guard(func() error { return work(int(i), p.backends[w]) })
				if errs[w] != nil {
					next.Store(int64(n))
				}
			}
		})
	}
	workers.Wait()
	return cmp.Or(errs...)
}

func (p *catalogPool) close() {
	for _, b := range p.backends {
		b.close()
	}
}
