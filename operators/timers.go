package operators

import (
	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// NewKeyTimers makes empty timers by key, which go to the operator's disk, if it has one, when memory is short. name is for the readings of state.
func NewKeyTimers[K comparable](ctx *Context, name string, key codec.Key[K]) *timeservice.Timers[K, struct{}] {
	ts := timeservice.NewTimers[K, struct{}](key.Compare, nil)
	state.CoolTimers(ctx.Cold, ctx.UID, name, ts, timeservice.TimerCodec[K, struct{}]{Key: key.Codec, Hash: key.Hash})
	return ts
}

// DerivedTimers is the state of timers that follow from other state of the operator. They are kept only beside the runs of that state, to spare reading it all
// at a restore.
func DerivedTimers[K comparable](ctx *Context, name string, ts *timeservice.Timers[K, struct{}], key codec.Key[K]) state.TimerState[K, struct{}] {
	return timerState(ctx, name, state.Task, ts, timeservice.TimerCodec[K, struct{}]{Key: key.Codec, Hash: key.Hash})
}

func timerState[K, N comparable](ctx *Context, name string, kind state.Kind, ts *timeservice.Timers[K, N], c timeservice.TimerCodec[K, N]) state.TimerState[K, N] {
	return state.TimerState[K, N]{Timers: ts, Codec: c, Section: ctx.Section(name, kind, c.Fingerprint()), Groups: ctx.Groups, MaxGroups: ctx.MaxParallelism}
}
