package pipeline

import (
	"fmt"
	"slices"
	"sync"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
)

// renames passes requests from the converter back to the source in the same slot: a table whose new name leads to other targets is
// copied into those. The requests are no state. If one is lost in a failure, the sink keeps the table stopped until it is reloaded.
type renames struct {
	// mu guards requests, which the source reads on a goroutine of its own.
	mu       sync.Mutex
	requests []database.Recopy
}

func (r *renames) list() []database.Recopy {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.requests)
}

// recopy is replica.Options.Recopy. The sink's operator that stops tables has one subtask, so it shares the slot of the source too.
func (d *definition) recopy(stop replica.Stop) {
	r, id := &d.renames, stop.Source
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range id { // a name may contain dots
		for from := 0; id[i] == '.' && from < i; from++ {
			if name := (database.TableName{Schema: id[from:i], Name: id[i+1:]}); d.tableID(name) == id {
				request := database.Recopy{ID: fmt.Sprintf("retyped/%s/%d/%d", id, i, stop.Since), Table: name}
				r.requests = append(slices.DeleteFunc(r.requests, func(old database.Recopy) bool { return old.Table == name }), request)
			}
		}
	}
}

// noteRename asks for a new copy of a table if an EventSchema gives it another target.
func (c *converter) noteRename(e *database.Event, t *mappedTable) {
	copier, copies := c.sink.(renameCopier)
	if !copies || e.Previous == nil || e.Previous.TableName == e.Table.TableName || !c.options.Snapshots {
		return
	}
	before, _ := c.targets(e.Previous.TableName) // without a route it had no target
	if !copier.copiesRenamed(t.Table, before) {
		return
	}
	c.ctx.Log.Info("a renamed table is copied into its new targets", "table", t.Source, "targets", t.Targets)
	r := &c.renames
	r.mu.Lock()
	defer r.mu.Unlock()
	r.requests = slices.DeleteFunc(r.requests, func(old database.Recopy) bool { return old.Table == e.Previous.TableName })
	id := fmt.Sprintf("renamed/%s/%d", t.Source, c.now().UnixMilli())
	r.requests = append(r.requests, database.Recopy{ID: id, Table: e.Table.TableName})
}
