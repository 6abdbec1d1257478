package journal

import (
	"encoding/binary"
	"hash/maphash"
	"strconv"
	"strings"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// heldKeys has the hashes of the keys that the held rows have in merged targets. The rows of each source become a step of their own, so
// they must be flushed before another source changes one of their keys. A collision only costs a flush.
type heldKeys struct {
	by     map[uint64]*feed
	buffer []byte
}

var keySeed = maphash.MakeSeed()

// claim adds the keys of some rows of f. It reports false, and adds no more, at a key that another source holds.
func (k *heldKeys) claim(f *feed, rows *column.Batch) bool {
	for _, t := range f.targets {
		if !t.Merged || len(t.Key) == 0 {
			continue
		}
		mapping := t.Sources[f.source]
		for _, row := range rows.Selected() {
			k.buffer = binary.BigEndian.AppendUint64(k.buffer[:0], t.ID)
			for _, id := range t.Key {
				if at := mapping.ColumnOf(id); at >= 0 { // the committer refuses the others
					k.buffer = AppendKey(k.buffer, &f.types[at], &rows.Columns[at], int(row))
				}
			}
			hash := maphash.Bytes(keySeed, k.buffer)
			if other := k.by[hash]; other != nil && other != f {
				return false
			}
			k.by[hash] = f
		}
	}
	return true
}

// AppendKey appends a value of a key, in a form that stays the same when its type is widened. Checkpoints have that form.
func AppendKey(buf []byte, t *types.Type, c *column.Column, row int) []byte {
	switch {
	case c.Null(row):
	case t.IsWhole():
		buf = strconv.AppendInt(buf, c.Ints[row], 10)
	case t.IsFloating():
		buf = strconv.AppendFloat(buf, c.Floats[row], 'f', -1, 64)
	case t.IsText(), t.IsBytes():
		buf = replica.AppendText(buf, c.Texts[row])
	default:
		text := Text(*t, c.Value(*t, row))
		if strings.Contains(text, ".") {
			text = strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
		}
		buf = append(buf, text...)
	}
	return append(buf, 0)
}
