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

// bufferedKeys keeps the changes of a key in order in a merged target, which is a target that several source tables
// write.
//
// The writer buffers the rows of each source table apart, in that table's feed, and each buffer becomes a step of its
// own. That loses the order between tables. So the buffers must be flushed before one table changes a key that is in
// the buffer of another. Only hashes of the keys are kept, because a collision just costs a flush.
type bufferedKeys struct {
	feedOf  map[uint64]*feed // by the hash of a target and a key
	encoded []byte           // the current key
}

var keySeed = maphash.MakeSeed()

// claim records that the keys of rows are about to enter the buffer of f. It reports false at the first key that
// another feed has buffered. The caller must then flush, and claim the rows again.
func (k *bufferedKeys) claim(f *feed, rows *column.Batch) bool {
	for _, t := range f.targets {
		if !t.Merged || len(t.Key) == 0 {
			continue
		}
		mapping := t.Sources[f.source]
		for _, row := range rows.Selected() {
			k.encoded = binary.BigEndian.AppendUint64(k.encoded[:0], t.ID)
			for _, id := range t.Key {
				if at := mapping.ColumnOf(id); at >= 0 { // the committer refuses rows that lack a column of the key
					k.encoded = AppendKey(k.encoded, &f.types[at], &rows.Columns[at], int(row))
				}
			}
			hash := maphash.Bytes(keySeed, k.encoded)
			if other := k.feedOf[hash]; other != nil && other != f {
				return false
			}
			k.feedOf[hash] = f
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
