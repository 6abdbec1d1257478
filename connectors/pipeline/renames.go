package pipeline

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/state"
)

// renames passes requests from the converter back to the source in the same slot: a table whose new name leads to other targets is
// copied into those. The converter keeps each request in its state until the copy begins, and repeats it after a restore.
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
	id := fmt.Sprintf("renamed/%s/%d", t.Source, c.now().UnixMilli())
	request := renameRequest{id, e.Table.Schema, e.Table.Name}
	c.renames.add(request, c.renamed[t.ID].ID)
	c.renamed[t.ID] = request
}

// renameRequest is a database.Recopy as the converter's state has it.
type renameRequest struct {
	ID     string `json:"id"`
	Schema string `json:"schema"`
	Name   string `json:"name"`
}

const renamesSection, renamesFormat = "renames", "pipeline.renames/1"

// add makes a request, and withdraws the one with the ID replaced.
func (r *renames) add(request renameRequest, replaced string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.requests = slices.DeleteFunc(r.requests, func(old database.Recopy) bool { return old.ID == replaced })
	r.requests = append(r.requests, database.Recopy{ID: request.ID, Table: database.TableName{Schema: request.Schema, Name: request.Name}})
}

func (c *converter) openRenames() error {
	c.renamed = map[uint64]renameRequest{}
	err := c.ctx.Restore.All(c.ctx.UID, renamesSection, renamesFormat, func(body []byte) error { return json.Unmarshal(body, &c.renamed) })
	for _, request := range c.renamed {
		c.renames.add(request, request.ID)
	}
	return err
}

func (c *converter) snapshotRenames(s *state.Snapshot) {
	if len(c.renamed) > 0 {
		encoded, _ := json.Marshal(c.renamed) // numbers and strings can always be encoded
		s.AddBytes(c.ctx.Section(renamesSection, state.Union, renamesFormat), encoded)
	}
}
