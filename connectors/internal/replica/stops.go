package replica

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// Stop says why a table is no longer copied.
type Stop struct {
	Table  uint64    `json:"table"` // Table.ID
	Source string    `json:"source"`
	Reason string    `json:"reason"`
	Since  flow.Time `json:"since"`
	// Recopies says that the job copies the table again by itself, which ends the stop.
	Recopies bool `json:"recopies,omitempty"`
}

// curable is a reason to stop a table that a new copy removes, without losing a row that only the target has.
type curable struct{ error }

// Stops are the tables that one subtask has stopped. The subtask asks Admit about each batch, calls Stop for a change that a target
// cannot take, and keeps the Stops in its state. The pipeline's status reads them from there.
type Stops struct {
	options Options
	log     *slog.Logger
	clock   timeservice.Clock
	tables  map[uint64]Stop
}

// StopsSection and StopsFormat describe the state in which an operator keeps its Stops.
const StopsSection, StopsFormat = "stopped-tables", "replica.stops/1"

// stopsPrefix tells the encoded Stops from the other states of a writer.
const stopsPrefix = StopsFormat + "\n"

// OpenStops restores the Stops of an operator, which must call Snapshot from its own. Each subtask gets those of all.
func OpenStops(ctx *operators.Context, o Options) (*Stops, error) {
	s := &Stops{options: o, log: ctx.Log, clock: ctx.Clock, tables: map[uint64]Stop{}}
	return s, ctx.Restore.All(ctx.UID, StopsSection, StopsFormat, s.restore)
}

// Snapshot adds the Stops to an operator's state.
func (s *Stops) Snapshot(ctx *operators.Context, to *state.Snapshot) {
	for _, encoded := range s.States() {
		to.AddBytes(ctx.Section(StopsSection, state.Union, StopsFormat), encoded)
	}
}

// WriterStops restores the Stops of a sink's writer from its states, and returns the other states. The writer must add States to those
// of its Snapshot. A rescale gives a state to any one writer, so a sink with several must send each Reload and Drop to all of them.
func WriterStops(ctx connectors.WriterContext, o Options, states [][]byte) (s *Stops, others [][]byte, err error) {
	s = &Stops{options: o, log: ctx.Log, clock: ctx.Clock, tables: map[uint64]Stop{}}
	for _, encoded := range states {
		if !bytes.HasPrefix(encoded, []byte(stopsPrefix)) && !bytes.HasPrefix(encoded, []byte(prefilledPrefix)) {
			others = append(others, encoded)
		} else if err := s.restore(encoded); err != nil {
			return nil, nil, err
		}
	}
	return s, others, nil
}

// States returns the Stops as one state, or none if no table is stopped.
func (s *Stops) States() [][]byte {
	if len(s.tables) == 0 {
		return nil
	}
	all := slices.SortedFunc(maps.Values(s.tables), func(a, b Stop) int { return cmp.Compare(a.Table, b.Table) })
	encoded, _ := json.Marshal(all) // numbers and strings can always be encoded
	return [][]byte{append([]byte(stopsPrefix), encoded...)}
}

// DecodeStops reverses States. It returns nothing for any other state.
func DecodeStops(encoded []byte) (all []Stop, err error) {
	if list, ok := bytes.CutPrefix(encoded, []byte(stopsPrefix)); ok {
		err = json.Unmarshal(list, &all)
	}
	return all, err
}

func (s *Stops) restore(encoded []byte) error {
	all, err := DecodeStops(encoded)
	for _, stop := range all {
		s.add(stop)
	}
	return err
}

func (s *Stops) add(stop Stop) {
	if s.Stopped(stop.Table) {
		return
	}
	s.tables[stop.Table] = stop
	if stop.Recopies && s.options.Recopy != nil {
		s.log.Info("a table waits for a new copy", "table", stop.Source, "reason", stop.Reason)
		s.options.Recopy(stop)
		return
	}
	s.log.Error("a table is stopped, and its target gets no more changes; remove the cause, and run: weir pipeline reload JOB "+stop.Source,
		"table", stop.Source, "reason", stop.Reason)
}

// Stop stops a table for all its targets, and returns nil. If the job must fail instead, as with the behavior Exception or a bounded
// job, it returns the reason as a permanent error. Only the table's ID and Source are used.
//
// The reason says what the target cannot take, and what would remove the cause. The advice to copy the table again is added wherever it
// is shown. An error that a retry may cure, or that concerns all tables, is no reason to stop one.
func (s *Stops) Stop(t *Table, reason error) error {
	if s.options.Behavior == Exception || s.options.Bounded {
		return connectors.Permanent(reason)
	}
	stop := Stop{Table: t.ID, Source: t.Source, Reason: reason.Error()}
	if s.options.Recopy != nil && s.options.Snapshots && errors.As(reason, new(curable)) {
		stop.Recopies, stop.Reason = true, stop.Reason+"; the job copies the table again"
	}
	if s.clock != nil {
		stop.Since = s.clock.Now()
	}
	s.add(stop)
	return nil
}

// Stopped reports whether the table with this ID is stopped.
func (s *Stops) Stopped(id uint64) bool {
	_, stopped := s.tables[id]
	return stopped
}

// Admit reports whether a batch is to be applied. Those of a stopped table are not, including Schema and SnapshotEnd.
//
// A Reload or a Drop ends the stop, and is admitted. Its Table may have changes that the caller has not applied, and no Schema need follow.
// That of a Drop has only its ID and Source if the table could not be mapped.
func (s *Stops) Admit(b *Batch) bool {
	if !s.Stopped(b.Table.ID) {
		return true
	}
	if b.Kind != Reload && b.Kind != Drop {
		return false
	}
	delete(s.tables, b.Table.ID)
	if b.Kind == Reload {
		s.log.Info("a stopped table is copied again", "table", b.Table.Source)
	}
	return true
}
