package pipeline

import (
	"slices"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/types"
)

// keyOrder keeps the changes of each key of a keySpace in order, although the converter holds the rows of each table separately.
type keyOrder struct {
	first uint64 // the ID of a table
	// holders has the table that may hold a change of a key, by the hash of its text. It is nil as long as there is only that table.
	holders map[uint64]*tableRows
	// opaque says that different texts may give one key, so all count as equal.
	opaque bool
}

// ordersOf returns the keyOrder of each space of a new or changed table.
func (c *converter) ordersOf(t *tableRows) (all []*keyOrder) {
	c.Flush() // the held rows were not recorded, or with other hashes
	opaque := slices.ContainsFunc(t.Key, func(at int) bool {
		column := t.Columns[at]
		return column.ID < 0 || !column.Type.IsWhole() && !column.Type.IsText() && column.Type.Kind != types.Date
	})
	for _, space := range t.spaces {
		o := c.orders[space]
		if o == nil {
			o = &keyOrder{first: t.ID}
			c.orders[space] = o
		} else if o.first != t.ID {
			o.holders = map[uint64]*tableRows{}
		}
		o.opaque, all = o.opaque || opaque, append(all, o)
	}
	return all
}

// flushBefore emits the held rows of other tables that may have the keys of an event.
func (c *converter) flushBefore(t *tableRows, e *database.Event) {
	for _, o := range t.orders {
		switch {
		case o.holders == nil:
		case e.Batch != nil:
			c.Flush()
		default:
			c.claim(o, t, e.Before)
			c.claim(o, t, e.Values)
		}
	}
}

func (c *converter) claim(o *keyOrder, t *tableRows, row []*string) {
	if row == nil {
		return
	}
	var hash uint64 // a sum, because merged tables may order their keys differently
	for _, at := range t.key {
		if row[at] != nil && !o.opaque {
			hash += flow.HashString(*row[at])
		}
	}
	if other := o.holders[hash]; other != nil && other != t {
		c.flush(other)
	}
	o.holders[hash] = t
}
