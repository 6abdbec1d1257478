package capture

import (
	"bytes"
	"encoding/gob"
	"slices"

	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/scratch"
)

// waitingBytes is the memory for the changes that wait for the snapshot of one table.
const waitingBytes = 1 << 20

// itemBytes is about the memory of an Item, without its values.
const itemBytes = 256

// waitingChanges is a list of changes that spills to an encrypted temporary file. The zero value is empty.
type waitingChanges struct {
	recent  []Item
	bytes   int // of recent
	count   int
	failure error // of writing the file; the later changes stay in recent
	space   *scratch.Space
	blocks  *scratch.Log // each has the earlier contents of recent
	origins []*RowOrigin // see spilledChange.From
}

// spilledChange is an Item in that file.
type spilledChange struct {
	Kind            EventKind
	Whole, Replaces bool
	Row, Before     []spilledValue
	From            int // an index of waitingChanges.origins
	Time            flow.Time
	Origin          *Origin
}

type spilledValue struct {
	Null bool
	Text string
}

// add appends a change.
func (w *waitingChanges) add(e Item) {
	w.recent, w.bytes, w.count = append(w.recent, e), w.bytes+itemBytes+RowBytes(e.Row)+RowBytes(e.Before), w.count+1
	if w.bytes >= waitingBytes && w.failure == nil {
		w.failure = kit.Guard(w.spill)
	}
}

func (w *waitingChanges) spill() error {
	if w.space == nil {
		pool := scratch.NewPool("", 1)
		pool.Encrypt()
		w.space = pool.Open(func(err error) { panic(err) }, nil) // kit.Guard returns it
		w.blocks = w.space.NewLog()
	}
	changes := make([]spilledChange, len(w.recent))
	for i, e := range w.recent {
		if n := len(w.origins); n == 0 || w.origins[n-1].Definition != e.From.Definition {
			w.origins = append(w.origins, e.From)
		}
		changes[i] = spilledChange{e.Kind, e.Whole, e.Replaces, spillRow(e.Row), spillRow(e.Before), len(w.origins) - 1, e.Time, e.origin}
	}
	var block bytes.Buffer
	if err := gob.NewEncoder(&block).Encode(changes); err != nil {
		return err
	}
	w.blocks.Append(block.Bytes())
	w.recent, w.bytes = slices.Delete(w.recent, 0, len(w.recent)), 0
	return nil
}

// each passes the changes to emit in their order, until that fails.
func (w *waitingChanges) each(emit func(Item) error) error {
	for i := 0; w.blocks != nil && i < w.blocks.Len(); i++ {
		var changes []spilledChange
		if err := kit.Guard(func() error { return gob.NewDecoder(bytes.NewReader(w.blocks.Read(i, nil))).Decode(&changes) }); err != nil {
			return err
		}
		for _, c := range changes {
			e := Item{Kind: c.Kind, Whole: c.Whole, Replaces: c.Replaces, From: w.origins[c.From], Time: c.Time, origin: c.Origin}
			e.Row, e.Before = restoreRow(c.Row), restoreRow(c.Before)
			if err := emit(e); err != nil {
				return err
			}
		}
	}
	for _, e := range w.recent {
		if err := emit(e); err != nil {
			return err
		}
	}
	return nil
}

// close empties the list, and deletes its file.
func (w *waitingChanges) close() {
	_ = w.space.Close() // nothing in the file is needed any more
	*w = waitingChanges{}
}

func spillRow(row []*string) []spilledValue {
	values := make([]spilledValue, len(row))
	for i, v := range row {
		values[i].Null = v == nil
		if v != nil {
			values[i].Text = *v
		}
	}
	return values
}

func restoreRow(values []spilledValue) []*string {
	if len(values) == 0 {
		return nil
	}
	row := make([]*string, len(values))
	for i := range values {
		if !values[i].Null {
			row[i] = &values[i].Text
		}
	}
	return row
}
