package journal

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Limits, in bytes.
const (
	// maxHeldBytes bounds the rows of all tables that wait for their steps, and so the size of a step.
	maxHeldBytes = 4 << 20
	// smallStep is the size up to which a step is not worth a request of its own to stage it.
	smallStep = 32 << 10
	// smallBudget is by how much small steps may overdraw the budget.
	smallBudget   = 16 << 20
	defaultBudget = 16 << 20
)

// maxHeldRows ends a step of narrow rows. With one more batch, it stays within the 65,536 rows that column.Codec reads.
const maxHeldRows = 32 << 10

// state is what a writer keeps in checkpoints, as JSON.
type state struct {
	Format   string `json:"format"`
	Pipeline string `json:"pipeline"`
	// N is the number of the last commit.
	N       uint64          `json:"n"`
	Version uint64          `json:"version"`
	Targets json.RawMessage `json:"targets"`
	// Written counts the bytes of all steps. Run is the last submission, and Inherited is what Written was at its start.
	Written   int64  `json:"written"`
	Run       string `json:"run"`
	Inherited int64  `json:"inherited"`
}

const stateFormat = "journal.targets/1"

// writer collects the steps of a checkpoint.
type writer struct {
	planner
	state  state
	id     string
	store  Store
	budget int // what is left of it
	spent  int // by the steps since the last commit
	// pending has the commits of this attempt that are not applied yet, in order.
	pending []pendingCommit
	pacer   pacer
	lease   func() error
	// restored is state.N at the start of the attempt. swept says that the bodies which earlier attempts have staged beyond it are deleted.
	restored uint64
	swept    bool

	holding      []*feed
	heldBytes    int
	bufferedKeys bufferedKeys

	lastTable uint64 // of the last Write
}

// pendingCommit is a commit's N and Written, and the bytes that it takes from the budget.
type pendingCommit struct {
	n       uint64
	written int64
	spent   int
}

// feed buffers the rows of one source table, and names the targets that get them.
type feed struct {
	source  uint64
	types   []types.Type
	forms   []types.Physical
	targets []*target
	rows    column.Batch
	spared  []replica.Name // of those rows; see replica.Batch
}

func idOf(parts ...any) string {
	sum := sha256.Sum256(fmt.Appendln(nil, parts...))
	return hex.EncodeToString(sum[:idLength/2])
}

// attemptID is the same for a writer and its committer.
func attemptID(ctx connectors.WriterContext) string {
	return idOf(ctx.Job, ctx.Run, ctx.UID, ctx.Attempt)
}

// Writer implements connectors.Sink.
func (s Sink) Writer(ctx connectors.WriterContext, states [][]byte) (_ connectors.Writer[replica.Batch], err error) {
	if ctx.CheckpointInterval == 0 && !s.Options.Bounded {
		return nil, connectors.Permanent(fmt.Errorf("the sink writes to its tables when a checkpoint completes, so without checkpoints all "+
			"rows would pile up in %s; set execution.checkpointing.interval, or with --local --checkpoint-dir", Table))
	}
	ctx.DescribeWriter(connectors.WriterInfo{Destination: s.Server.String()})
	w := &writer{
		planner: planner{server: s.Server, warn: func(text string) { ctx.Log.Warn(text) }},
		state:   state{Format: stateFormat, Pipeline: idOf(ctx.Job, ctx.Run, ctx.UID)}, id: attemptID(ctx),
		budget: cmp.Or(s.Budget, defaultBudget), lease: ctx.AwaitLease,
		bufferedKeys: bufferedKeys{feedOf: map[uint64]*feed{}},
		pacer:        pacer{clock: ctx.Clock, backlog: cmp.Or(s.Backlog, defaultBacklog), patience: cmp.Or(s.Patience, defaultPatience)},
	}
	w.Options, w.Tables, w.Changed = s.Options, tables{w}, true
	if w.Stops, states, err = replica.WriterStops(ctx, s.Options, states); err != nil {
		return nil, err
	}
	for _, encoded := range states {
		if err := json.Unmarshal(encoded, &w.state); err != nil || w.state.Format != stateFormat {
			return nil, connectors.Permanent(errors.Join(fmt.Errorf("the sink's state does not have the format %s", stateFormat), err))
		}
		if err := json.Unmarshal(w.state.Targets, &w.Targets); err != nil {
			return nil, err
		}
	}
	w.restored = w.state.N
	if s.Budget < 0 {
		w.budget = -smallBudget
	}
	if w.state.Run != ctx.Run {
		w.state.Run, w.state.Inherited = ctx.Run, w.state.Written
	}
	// With the clock, versions also exceed those that an earlier pipeline has left in the tables.
	w.version = max(w.state.Version, uint64(ctx.Clock.Now())*uint64(time.Millisecond), 1)
	if w.store, err = s.Server.Open(ctx); err != nil {
		return nil, err
	}
	return w, nil
}

func (w *writer) Write(b *replica.Batch, _ flow.Time) error {
	w.lastTable = b.Table.ID
	if err := w.pace(); err != nil {
		return err
	}
	return w.Take(b)
}

// tables is the writer as a replica.Tables, whose Write and Flush differ from those of a connectors.Writer.
type tables struct{ *writer }

func (t tables) Write(f *feed, b *replica.Batch) error { return t.hold(f, b) }
func (t tables) Flush() error                          { return t.flush() }

func (tables) Feed(source *replica.Table, targets []*target) (*feed, error) {
	ts := source.Types()
	return &feed{source: source.ID, types: ts, forms: column.Forms(ts), targets: targets}, nil
}

func (w *writer) hold(f *feed, b *replica.Batch) error {
	rows := &b.Rows
	for f.rows.N > 0 && !slices.Equal(f.spared, b.Spared) || !w.bufferedKeys.claim(f, rows) { // at most once
		if err := w.flush(); err != nil {
			return err
		}
	}
	f.spared = b.Spared
	selected := rows.Selected()
	if f.rows.N == 0 && len(selected) > 0 {
		w.holding = append(w.holding, f)
		for _, t := range f.targets {
			if !slices.Contains(f.spared, t.Routed) && t.NoteRows() {
				w.Changed = true
			}
		}
	}
	f.rows.Gather(f.forms, rows, selected)
	const valueBytes = 8
	for _, c := range rows.Columns {
		w.heldBytes += len(selected) * valueBytes
		for i := 0; i < len(selected) && len(c.Texts) > 0; i++ {
			w.heldBytes += len(c.Texts[selected[i]])
		}
	}
	if w.heldBytes < maxHeldBytes && f.rows.N < maxHeldRows {
		return nil
	}
	return w.flush()
}

// flush turns the held rows into steps.
func (w *writer) flush() error {
	for _, f := range w.holding {
		body, err := column.Codec{}.Append(nil, &f.rows)
		for i := 0; err == nil && i < len(f.targets); i++ {
			t := f.targets[i]
			if slices.Contains(f.spared, t.Routed) {
				continue
			}
			err = w.keep(w.write(t, f.source, f.types, f.rows.N), body)
		}
		if err != nil {
			return err
		}
		f.rows = column.Batch{}
	}
	w.holding, w.heldBytes = nil, 0
	clear(w.bufferedKeys.feedOf)
	return nil
}

// keep puts the body of a step into the committable, or into the store (I4).
func (w *writer) keep(s *Step, body []byte) error {
	w.state.Written += int64(len(body))
	if len(body) <= w.budget || len(body) <= min(smallStep, w.budget+smallBudget) {
		s.body, w.budget, w.spent = body, w.budget-len(body), w.spent+len(body)
		return nil
	}
	if err := w.sweep(); err != nil {
		return err
	}
	s.Staged = fmt.Sprintf("%s/%s/%016x", stagedKey(w.state.Pipeline, w.state.N+1), w.id, s.Version)
	return w.store.Do(context.Background(), "", func(ctx context.Context) error { return w.store.Save(ctx, s.Staged, body) })
}

// sweep deletes the bodies that earlier attempts have staged for checkpoints that never completed (I5). It runs before this attempt
// stages any. It waits until then, or until the attempt's first commit, so that a mistaken restore destroys nothing.
func (w *writer) sweep() error {
	if w.swept {
		return nil
	}
	if err := w.lease(); err != nil { // the bodies may be those of a later attempt
		return err
	}
	err := w.store.Do(context.Background(), "", func(ctx context.Context) error {
		var p progress
		if err := p.load(ctx, w.store, w.state.Pipeline); err != nil {
			return err
		} else if p.N > w.restored && p.writerOf(p.N) != w.id {
			return errOlderCheckpoint
		}
		return w.store.Discard(ctx, stagedKey(w.state.Pipeline, w.restored+1), stagedKey(w.state.Pipeline, math.MaxUint64))
	})
	w.swept = err == nil
	return err
}

// Flush does nothing, because rows become visible only with a checkpoint.
func (w *writer) Flush() error { return nil }

func (w *writer) Prepare(flow.CheckpointID, bool) ([][]byte, error) {
	if err := w.flush(); err != nil || len(w.steps) == 0 {
		return nil, err
	}
	w.state.N++
	next := commit{Pipeline: w.state.Pipeline, Writer: w.id, N: w.state.N, Written: w.state.Written, Steps: w.steps, End: w.version}
	encoded, err := next.encode()
	w.pending, w.steps, w.spent = append(w.pending, pendingCommit{w.state.N, w.state.Written, w.spent}), nil, 0
	return [][]byte{encoded}, err
}

func (w *writer) Snapshot() (_ [][]byte, err error) {
	if w.Changed {
		if w.state.Targets, err = json.Marshal(w.Targets); err != nil {
			return nil, err
		}
		w.Changed = false
	}
	w.state.Version = w.version
	encoded, err := json.Marshal(w.state)
	return slices.Concat(w.Stops.States(), w.PrefilledStates(), [][]byte{encoded}), err
}

// Committed implements connectors.CommitHearer. It stops the sources of the targets that the committer has stopped.
func (w *writer) Committed([][]byte) {
	var p progress
	load := func(ctx context.Context) error { return p.load(ctx, w.store, w.state.Pipeline) }
	// A failure only delays the report and the budget until the next commit: the committer skips a stopped target by itself.
	if err := w.store.Do(context.Background(), "", load); err != nil {
		w.warn("cannot read which tables are stopped: " + err.Error())
		return
	}
	for len(w.pending) > 0 && w.pending[0].n <= p.N {
		w.budget, w.pending = w.budget+w.pending[0].spent, w.pending[1:]
	}
	if p.writerOf(p.N) == w.id {
		if err := w.sweep(); err != nil { // the next commit tries again
			w.warn("cannot delete the rows that earlier attempts have staged: " + err.Error())
		}
	}
	for _, t := range w.Targets {
		if t.Prefilled != p.Prefilled[t.ID] {
			t.Prefilled, w.Changed = p.Prefilled[t.ID], true
		}
		if stop := p.Stopped[t.ID]; stop != nil && !stop.Resumed && stop.Version >= t.Copied {
			// It returns no error: where the job must fail instead, the committer has stopped no target.
			_ = w.StopSources(t, errors.New(stop.Reason))
		}
	}
}

func (w *writer) Close() error { return w.store.Close() }

// Unwritten implements operators.FilteringWriter.
func (w *writer) Unwritten() string { return w.Stops.TraceNote(w.lastTable) }
