package tables

import (
	"context"
	"sync"

	"github.com/weirstream/weir/sql/catalog"
)

// definitions caches the parsed catalog. Each checkpoint changes the cluster's records, and the next scrape of the metrics then loads the
// version of every table. The cache spares each of those loads from parsing the catalog again.
type definitions struct {
	mu     sync.Mutex // guards what follows
	index  uint64     // parsed is at least as new as the records with this index
	parsed *catalog.Parsed
}

// asOf returns a catalog that is at least as new as the records with a confirmed index.
func (d *definitions) asOf(ctx context.Context, records Records, index uint64) (*catalog.Parsed, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.parsed == nil || index > d.index {
		objects, err := records.Objects(ctx)
		if err != nil {
			return nil, err
		}
		d.index, d.parsed = index, catalog.NewParsed(objects, d.parsed)
	}
	return d.parsed, nil
}

// expire makes the next call read the catalog again.
func (d *definitions) expire() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.index = 0
}
