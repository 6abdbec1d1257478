package opspec

import "github.com/weirstream/weir/operators"

// Rewrites is set for an operator upstream of a sink that writes by key.
//
// An earlier attempt may have written a row after the restored checkpoint, and failed before the change that undoes it. If the
// two changes cancelled each other in the replay, that row would stay in the sink. So the operator must write the key again.
type Rewrites bool

// In reports whether that applies to a subtask.
func (r Rewrites) In(ctx *operators.Context) bool { return bool(r) && MayReplay(ctx) }

// MayReplay reports whether an earlier attempt may have processed a subtask's input. That never ends, since nothing records how far
// the earlier attempt got.
func MayReplay(ctx *operators.Context) bool { return ctx.Restore != nil || ctx.Attempt > 1 }
