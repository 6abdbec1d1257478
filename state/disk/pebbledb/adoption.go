package pebbledb

import (
	"fmt"
	"slices"
)

// Ingesting remote sstables takes requests in proportion to their number (probes.go). So a restore only queues that.
// Until it is done, direct look-ups find the sstables under provisional numbers. Reads through Pebble wait for it.

// adoption is restored slices whose ingestion is queued.
type adoption struct {
	table  *table
	slices []slice // the oldest first
	task   *task
}

// provisional is a file number that Pebble never uses.
func provisional(t *tableFile) uint64 { return 1<<63 | uint64(t.number) }

// adoptLater queues ingest, which adds some slices to t. Unless somebody waits for a task, that begins after the
// downloads, so that its probes and the compactions that follow read local files.
func (d *database) adoptLater(t *table, some []slice, ingest func() error) {
	for _, s := range some {
		name := fmt.Sprint("provisional-", s.file.number)
		d.name(name, s.file)
		d.attached(provisional(s.file), name)
	}
	if len(d.adoptions) == 0 {
		select {
		case <-d.hurry: // of an earlier wait
		default:
		}
		d.after(func() { d.awaitDownloads(d.hurry) })
	}
	t.last = d.queue(func() error {
		err := ingest()
		for _, s := range some {
			d.detached(provisional(s.file))
		}
		return err
	})
	t.adopted, d.adoptions = t.last, append(d.adoptions, adoption{t, some, t.last})
	d.version.Add(1)
}

// hurryAdoptions lets the queued ingestions, and the tasks after them, begin before the downloads have ended.
func (d *database) hurryAdoptions() {
	select {
	case d.hurry <- struct{}{}:
	default:
	}
}

// listWithAdoptions is listTables with the adoptions that are not done. Pebble may have some already, so they
// count as newer. All later writes are still in buffers.
func (d *database) listWithAdoptions() (map[prefix][]listed, error) {
	before := len(d.adoptions)
	d.adoptions = slices.DeleteFunc(d.adoptions, func(a adoption) bool { return a.task.finished() })
	listing, err := d.listTables()
	if err = d.fail(err); err != nil { // a task that has failed is finished too
		return nil, err
	}
	if len(d.adoptions) < before {
		d.renumberIndexes()
	}
	for _, a := range d.adoptions {
		base := firstLevel(a.slices)
		for i, s := range a.slices {
			listing[s.prefix] = append(listing[s.prefix], listed{number: provisional(s.file), keys: s.keys, lastLevel: i < base})
		}
	}
	return listing, nil
}

// renumberIndexes keeps the indexes that were loaded under provisional numbers.
func (d *database) renumberIndexes() {
	d.mu.Lock()
	defer d.mu.Unlock()
	indexes := d.direct.indexes
	for number, name := range d.files.restored {
		if t := d.byName[name]; t != nil && indexes[number] == nil && indexes[provisional(t)] != nil {
			indexes[number] = indexes[provisional(t)]
			delete(indexes, provisional(t))
		}
	}
}

// measureAdoptions raises the sizes of the tables to those of the sstables that they are about to get.
func (d *database) measureAdoptions() {
	stored, remote := map[*table]int64{}, map[*table]int64{}
	for _, a := range d.adoptions {
		t := a.table
		if t.adopted.finished() {
			continue
		}
		for _, s := range a.slices {
			if stored[t] += s.file.size; s.file.remote.Load() {
				remote[t] += s.file.size
			}
		}
		t.stored, t.remote = max(t.stored, stored[t]), max(t.remote, remote[t])
	}
}
