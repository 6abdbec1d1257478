package pebbledb

import (
	"slices"

	"github.com/weirstream/weir/internal/writebuf"
)

// A checkpoint writes the changed rows as sstables, which the database then ingests. Until its task is done, such an
// sstable is searched like a write buffer (I2). So neither look-ups nor the next barrier wait for ingestions.

// pendingTable is an sstable that a task is about to ingest. It holds a reference to its file.
type pendingTable struct {
	slice
	task  *task
	index *fileIndex // nil until a look-up needs it
}

// install queues the ingestion of s. It is newer than all that t has buffered.
func (d *database) install(t *table, s slice) {
	d.flush(t)
	d.charge(s.file.size)
	d.ref(s.file)
	ingestion := d.change(func() error {
		defer s.file.awaited.Store(false)
		return d.ingestFile(s.file)
	})
	d.track(t, ingestion, &buffer{
		least: writebuf.Abbreviate(s.keys.from), most: writebuf.Abbreviate(s.keys.to), pending: &pendingTable{slice: s, task: ingestion},
	})
	t.floor = nil
}

// newest returns the newest version of key that the database may lack, or nil.
func (d *database) newest(t *table, key []byte) (writebuf.Version, error) {
	short := writebuf.Abbreviate(key)
	if t.buffer.spans(short) {
		if v := t.buffer.Get(key); v != nil {
			return v, nil
		}
	}
	for _, b := range slices.Backward(t.flushing) {
		if !b.spans(short) {
			continue
		}
		if b.pending == nil {
			if v := b.Get(key); v != nil {
				return v, nil
			}
			continue
		}
		switch value, o, err := d.searchPending(b.pending, key, short); {
		case err != nil:
			return nil, d.fail(err)
		case o == present:
			return append(writebuf.Version{writebuf.Value}, value...), nil
		case o == deleted:
			return writebuf.Version{writebuf.Tombstone}, nil
		case o == unknown: // after the task, the database has this sstable and all older buffers
			err := d.await(b.pending.task)
			d.reap()
			return nil, err
		}
	}
	return nil, nil
}

func (d *database) searchPending(p *pendingTable, key []byte, short uint64) (_ []byte, _ outcome, err error) {
	if p.index == nil {
		if p.task.finished() {
			return nil, unknown, nil
		}
		d.ref(p.file)
		if p.index, err = d.newIndex(&d.direct.blockReader, p.file, &candidate{prefix: p.prefix}); err != nil {
			return nil, unknown, err
		}
	}
	d.key = p.prefix.with(d.key[:0], key)
	return d.searchFile(p.index, d.key, short)
}

// releasePending frees p, which may be nil.
func (d *database) releasePending(p *pendingTable) {
	if p == nil {
		return
	}
	if p.index != nil {
		d.freeIndexes([]*fileIndex{p.index})
	}
	d.after(func() { d.unref(p.file) })
}
