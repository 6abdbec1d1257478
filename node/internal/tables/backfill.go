package tables

import (
	"fmt"
	"strings"
	"sync"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/exec/matview"
)

// maxFilled bounds the entries of filledTables.
const maxFilled = 1 << 14

// filledTables remembers from which checkpoint on a table has all rows of its inputs, so that their files are not opened for each.
type filledTables struct {
	mu    sync.Mutex                   // guards since
	since map[string]flow.CheckpointID // by the job of the checkpoint, and the table's UID
}

func filledKey(v *version) string {
	job, _, _ := strings.Cut(v.Location, "/")
	return job + "/" + v.uid
}

func (f *filledTables) has(v *version) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	since, known := f.since[filledKey(v)]
	return known && since <= v.checkpoint
}

func (f *filledTables) add(v *version) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.since == nil || len(f.since) >= maxFilled {
		f.since = map[string]flow.CheckpointID{}
	}
	f.since[filledKey(v)] = v.checkpoint
}

// noteBackfills says whether the tables and copies that e reads in its job have sent it all their rows (I3).
func (l *loader) noteBackfills(v *version, e *catalog.Entry, member *catalog.Member, manifest *checkpoint.Manifest) error {
	if member.Detached && member.Partial {
		v.Filling = "it was stopped before it had all its rows"
	}
	if member.Detached || v.vertex == nil || v.Filling != "" || l.filled.has(v) {
		return nil
	}
	for _, in := range e.Materialized.Inputs {
		if in.From == "" {
			continue
		}
		uid := in.Capture + matview.CopyUID(catalog.DefaultCatalog+"."+catalog.DefaultDatabase+"."+in.From)
		if from := e.Materialized.Dataflow.Member(in.From); from != nil {
			uid = from.RowsScope() + matview.StoreUID(from.StoredName())
		}
		vertex := manifest.Operator(uid)
		if vertex == nil {
			return errNotKept(v.Job, in.Name())
		}
		unsent, err := l.unsentGroups(v.Location, vertex, uid, member.Scope)
		if err != nil {
			return v.lost(err)
		} else if all := vertex.MaxParallelism; unsent > 0 {
			v.Filling = fmt.Sprintf("it has read %d%% of the rows of %s", 100*(all-unsent)/all, in.Path[2])
			return nil
		}
	}
	l.filled.add(v)
	return nil
}

// unsentGroups is matview.UnsentGroups for all subtasks of a vertex.
func (l *loader) unsentGroups(location string, vertex *checkpoint.VertexState, uid, reader string) (unsent int, _ error) {
	for _, t := range vertex.Subtasks {
		f, err := checkpoint.OpenState(l.store, checkpoint.Locate(location, t.File))
		if err != nil {
			return 0, err
		}
		n, err := matview.UnsentGroups(f.SnapshotFile, uid, reader)
		_ = f.Close() // it was only read
		if err != nil {
			return 0, err
		}
		unsent += n
	}
	return unsent, nil
}
