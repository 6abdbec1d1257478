package over

import (
	"strings"

	"github.com/weirstream/weir/sql/exec/rowdata"
)

// With spec.Deferred, the changes of a partition wait for the next barrier, and are applied as one batch. While a materialized table
// fills, a result is then corrected once for each checkpoint, and not once for each batch that has an earlier row.

const (
	// maxDeferredBytes bounds the changes that wait, which are outside the memory budget of state.
	maxDeferredBytes = 16 << 20
	// deferredRowBytes and deferredKeyBytes are the overhead of a change and of a partition.
	deferredRowBytes, deferredKeyBytes = 40, 96
)

// deferredChanges has the changes that wait. It is empty at each snapshot.
type deferredChanges struct {
	keys  []string // in the order of arrival
	rows  map[string]*[]rowdata.SortedRow
	bytes int
}

func (d *deferredChanges) add(key string, changes []rowdata.SortedRow) {
	rows := d.rows[key]
	if rows == nil {
		if d.rows == nil {
			d.rows = map[string]*[]rowdata.SortedRow{}
		}
		key, rows = strings.Clone(key), new([]rowdata.SortedRow)
		d.keys, d.rows[key] = append(d.keys, key), rows
		d.bytes += len(key) + deferredKeyBytes
	}
	*rows = append(*rows, changes...)
	for _, r := range changes {
		d.bytes += len(r.SortKey) + len(r.Row) + deferredRowBytes
	}
}

// applyOrDefer takes the changes that a batch has left in v.waiting. Those of a small partition are not worth deferring. A partition
// keeps its size while its changes wait, so none overtakes another.
func (o *overAggregate) applyOrDefer(key string, v *partition) {
	changes := v.waiting.Recent
	v.waiting.Recent = nil
	if o.spec.Deferred && v.size() >= fewRows {
		o.deferred.add(key, changes)
	} else {
		o.applyChanges(key, v, changes)
	}
}

// EmitDeferred implements operators.Deferrer.
func (o *overAggregate) EmitDeferred() {
	d := o.deferred
	o.deferred = deferredChanges{}
	for _, key := range d.keys {
		v, _ := o.table.GetOrCreate(key)
		o.applyChanges(key, v, *d.rows[key])
		if v.empty() {
			o.table.Remove(key)
		}
		o.table.Rows.Trim()
	}
	o.emit.Flush()
}
