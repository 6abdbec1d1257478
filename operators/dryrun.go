package operators

import (
	"errors"
	"log/slog"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// DryRun reports whether the function is only opened to declare its states, before a job starts from a savepoint or checkpoint. The states are
// empty, no record comes, and Close follows at once. Open may return as soon as it has declared them.
func (o *OpenContext) DryRun() bool { return o.Restore.IsDryRun() }

// CheckState opens and closes the operator of a step, to find out whether it can take the stored states. Sources and sinks are not opened.
// ctx says which subtask the operator is.
//
// The error is a state.ErrOtherType or a NonRestoredError. Other failures are not reported, because they may not happen where the subtask runs.
func CheckState(step Step, ctx Context, stored []state.Section) error {
	_, _, refusal := CompareState(step, ctx, stored)
	return refusal
}

// CompareState is CheckState that also reports what a restore would convert or drop. complete is false if the operator
// failed to open before it had declared all stored states.
func CompareState(step Step, ctx Context, stored []state.Section) (changed []state.Evolution, complete bool, refusal error) {
	run := state.NewDryRun(stored)
	opened, refusal := dryOpen(step, ctx, run)
	changed = run.Evolved()
	if opened && ctx.AllowNonRestoredState {
		for _, name := range slices.Compact(slices.Sorted(slices.Values(append(run.Undeclared(), run.Abandoned()...)))) {
			changed = append(changed, state.Evolution{
				Operator: step.UID, Name: name, Changes: []string{"is no longer declared"}, Dropped: []string{state.WholeState},
			})
		}
	}
	return changed, opened || len(run.Undeclared()) == 0, errors.Join(run.Err(), refusal)
}

// dryOpen opens and closes the operator of a step. opened is false if it was skipped or has failed.
func dryOpen(step Step, ctx Context, run *state.DryRun) (opened bool, refusal error) {
	defer func() { _ = recover() }() // the subtask reports a panic, if it happens there too
	op := step.New()
	switch op.(type) {
	case SourceHead, Committing:
		return false, nil
	}
	ctx.UID, ctx.Name, ctx.Restore, ctx.RestoredWatermark = step.UID, step.Name, run.Restore(), flow.MinTime
	ctx.PlanName = step.PlanName
	ctx.Task, ctx.Wake, ctx.Counters, ctx.Log = noTask{}, func() {}, new(Counters), slog.New(slog.DiscardHandler)
	op.Ports()
	defer func() { _ = op.Close() }() // it has processed no record
	err := op.Open(&ctx)
	switch {
	case errors.As(err, new(*NonRestoredError)):
		return false, err
	case err == nil && len(run.Abandoned()) > 0 && !ctx.AllowNonRestoredState:
		return true, &NonRestoredError{step.UID, run.Abandoned()}
	}
	return err == nil, nil
}

// noTask is the Runtime of a dry run. It starts no work.
type noTask struct{}

func (noTask) Fail(err error)                   { panic(err) }
func (noTask) WakeAt(flow.Time)                 {}
func (noTask) EmitWatermark(flow.Watermark)     {}
func (noTask) Go(func(<-chan struct{}), func()) {}
func (noTask) Full() bool                       { return false }
