package operators

import (
	"errors"
	"log/slog"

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
func CheckState(step Step, ctx Context, stored []state.Section) (refusal error) {
	run := state.NewDryRun(stored)
	defer func() {
		_ = recover() // the subtask reports it, if it happens there too
		refusal = errors.Join(run.Err(), refusal)
	}()
	op := step.New()
	switch op.(type) {
	case SourceHead, Committing:
		return nil
	}
	ctx.UID, ctx.Name, ctx.Restore, ctx.RestoredWatermark = step.UID, step.Name, run.Restore(), flow.MinTime
	ctx.Task, ctx.Wake, ctx.Counters, ctx.Log = noTask{}, func() {}, new(Counters), slog.New(slog.DiscardHandler)
	op.Ports()
	defer func() { _ = op.Close() }()
	switch err := op.Open(&ctx); {
	case errors.As(err, new(*NonRestoredError)):
		return err
	case err == nil && len(run.Abandoned()) > 0 && !ctx.AllowNonRestoredState:
		return &NonRestoredError{step.UID, run.Abandoned()}
	}
	return nil
}

// noTask is the Runtime of a dry run. It starts no work.
type noTask struct{}

func (noTask) Fail(err error)                   { panic(err) }
func (noTask) WakeAt(flow.Time)                 {}
func (noTask) EmitWatermark(flow.Watermark)     {}
func (noTask) Go(func(<-chan struct{}), func()) {}
func (noTask) Full() bool                       { return false }
