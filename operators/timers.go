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
