package matview

import (
	"cmp"
	"encoding/json"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// backfillsState has the positions of unfinished backfills, as JSON.
const backfillsState, backfillsFormat = "backfills", "backfills1"

// windowBytes bounds the rows that a backfill has read ahead. A larger key group is read several times.
const windowBytes = 64 << 20

// unsent has the key groups whose rows a reader still lacks, each with the least hash that was not sent. That position does not
// depend on the backend or on the parallelism.
type unsent map[int]uint64

// UnsentGroups counts the key groups that a reader still lacks, in the snapshot of one subtask of the table with a UID.
func UnsentGroups(f *state.SnapshotFile, uid, reader string) (int, error) {
	var all map[string]unsent
	err := f.Each(uid, backfillsState, nil, func(_ state.Section, body []byte) error { return json.Unmarshal(body, &all) })
	return len(all[reader]), err
}

// groupReader visits the rows of a key group. The strings are valid only during the visit.
type groupReader func(group int, visit func(key string, row storedRow))

// backfill sends the rows of a changing table to one reader, in the order of their key groups and hashes. The reader gets the
// changes of the keys before the position. It gets each later key as it is when the position reaches it.
type backfill struct {
	unsent
	maxGroups, limit int // limit is windowBytes

	// window has the current rows of group from its position up to the hash last, sorted. It is empty between two reads.
	window []hashedRow
	group  int
	last   uint64
}

type hashedRow struct {
	hash uint64
	key  string
	storedRow
}

func (r hashedRow) compare(other hashedRow) int {
	if r.hash != other.hash {
		return cmp.Compare(r.hash, other.hash)
	}
	return strings.Compare(r.key, other.key)
}

func (r hashedRow) size() int { return len(r.key) + len(r.row) + entryOverhead }

// withholds reports whether the change of a key to the row now must not be published, because the key is still to be sent.
func (b *backfill) withholds(key string, now storedRow) bool {
	changed := hashedRow{flow.HashString(key), key, now}
	group := flow.KeyGroup(changed.hash, b.maxGroups)
	if from, lacks := b.unsent[group]; !lacks || changed.hash < from {
		return false
	}
	if len(b.window) > 0 && group == b.group && changed.hash <= b.last {
		if i, found := slices.BinarySearchFunc(b.window, changed, hashedRow.compare); found {
			b.window[i].storedRow = now
		} else {
			changed.key = strings.Clone(key)
			b.window = slices.Insert(b.window, i, changed)
		}
	}
	return true
}

// readAhead fills the window.
func (b *backfill) readAhead(read groupReader) {
	if _, lacks := b.unsent[b.group]; !lacks {
		b.group = slices.Min(slices.Collect(maps.Keys(b.unsent)))
	}
	from, size := b.unsent[b.group], 0
	b.window, b.last = nil, math.MaxUint64
	read(b.group, func(key string, row storedRow) {
		hash := flow.HashString(key)
		if hash < from || hash > b.last {
			return
		}
		next := hashedRow{hash, strings.Clone(key), storedRow{strings.Clone(row.row), row.copies}}
		b.window, size = append(b.window, next), size+next.size()
		if size > b.limit {
			size -= b.halve()
		}
	})
	slices.SortFunc(b.window, hashedRow.compare)
}

// halve drops the later half of the window, and returns its size.
func (b *backfill) halve() (dropped int) {
	slices.SortFunc(b.window, hashedRow.compare)
	b.last = b.window[(len(b.window)-1)/2].hash
	b.window = slices.DeleteFunc(b.window, func(r hashedRow) bool {
		if r.hash > b.last {
			dropped += r.size()
		}
		return r.hash > b.last
	})
	return dropped
}

// send emits at most limit rows of one key group. It reports whether the position describes what was sent. Within the rows of one
// hash it does not, and neither a change nor a snapshot may come then.
func (b *backfill) send(read groupReader, limit int, emit func(row string)) (sent int, atPosition bool) {
	if len(b.window) == 0 {
		b.readAhead(read)
	}
	for len(b.window) > 0 && sent < limit {
		next := &b.window[0]
		if next.copies > 0 {
			emit(next.row)
			next.copies--
			sent++
		}
		if next.copies == 0 {
			b.window = b.window[1:]
		}
		atPosition = len(b.window) == 0 || b.window[0].hash > next.hash
	}
	switch {
	case len(b.window) > 0:
		b.unsent[b.group] = b.window[0].hash
		return sent, atPosition
	case b.last < math.MaxUint64:
		b.unsent[b.group] = b.last + 1
	default:
		delete(b.unsent, b.group)
		b.group++
	}
	return sent, true
}
