package state

import (
	"fmt"
	"unsafe"

	"github.com/weirstream/weir/flow"
)

// directory gives the keys of a Backend rows. A row of it counts the states that have something for it, and says onDisk if it was read
// from the disk.
type directory struct {
	rows *RawTable // of uint32
	max  int
	key  unsafe.Pointer // one that is being read
}

// onDisk is a bit beside the count of a row.
const onDisk = 1 << 31

func (d *directory) find(shard int, hash uint64, k unsafe.Pointer) uint32 {
	return d.rows.find(shard, hash, k)
}

func (d *directory) add(shard int, hash uint64, k unsafe.Pointer) uint32 {
	r, _ := d.rows.add(shard, hash, k)
	return r
}

// use counts one more state.
func (d *directory) use(shard int, r uint32) { *(*uint32)(d.rows.write(shard, r))++ }

// disuse counts one state less, and reports whether that freed the row.
func (d *directory) disuse(shard int, r uint32) bool {
	n := (*uint32)(d.rows.write(shard, r))
	*n--
	return d.tidy(shard, r)
}

// tidy frees row r if no state uses it, and reports whether it did.
func (d *directory) tidy(shard int, r uint32) bool {
	n := *(*uint32)(d.rows.at(shard, r))
	if n&^onDisk > 0 {
		return false
	}
	if c := d.rows.cold; c != nil {
		if c.deleting(shard, r); c.mirrored {
			d.forget(shard, r, n == onDisk)
		}
	}
	d.rows.remove(shard, r)
	return true
}

// forget deletes the key of row r on the disk. Unless it is known to be there, a look-up spares most keys the tombstone.
func (d *directory) forget(shard int, r uint32, known bool) {
	c, k := d.rows.cold, d.rows.key(shard, r, d.rows.scratch)
	if c.key = d.rows.keyOn(c.key, d.rows.keys.hash(k), k); known {
		mustDisk(c.disk.Delete(c.key))
	} else {
		c.forget()
	}
}

// read reads a key into d.key, and returns its hash.
func (d *directory) read(shard int, buf []byte) (hash uint64, rest []byte, err error) {
	rest, err = d.rows.keys.codec.read(buf, d.key)
	if err != nil {
		return 0, buf, err
	}
	hash = d.rows.keys.hash(d.key)
	if g := flow.KeyGroup(hash, d.max); g != d.rows.groups.From+shard && !d.rows.keys.hasNaN(d.key) {
		return 0, buf, fmt.Errorf("it belongs to key group %d", g)
	}
	return hash, rest, nil
}

func (d *directory) format() string { return d.rows.keys.codec.fingerprint() }
