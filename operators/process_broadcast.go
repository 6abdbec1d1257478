package operators

import (
	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
)

// BroadcastContext is the context passed with a broadcast record. It is the only context that can write BroadcastState.
// Whatever it emits is emitted by every subtask. It is valid only during the call.
type BroadcastContext[O any] struct{ *emission[O] }

func (c *BroadcastContext[O]) writesBroadcast() {}

// BroadcastProcessSpec describes a BroadcastProcess operator. Both Process functions are required. As in ProcessSpec,
// the functions belong to one subtask.
type BroadcastProcessSpec[I, B, O any] struct {
	// Open is called before the first record. Declare BroadcastState here.
	Open func(o *OpenContext) error
	// Process is called with every record of input 0. v is borrowed.
	Process func(c *ProcessContext[O], v *I)
	// ProcessBroadcast is called with every record of input 1, on every subtask. v is borrowed.
	ProcessBroadcast func(c *BroadcastContext[O], v *B)
	// Close is called once at the end, also after a failure, but not when Open was not called.
	Close func() error
	// Sides are the side outputs: outputs 1, 2, ... of the operator.
	Sides []SideOutput
}

// BroadcastProcess processes its main input with a function that reads the state that broadcast records have written.
// It is a CoProcess in which only the second function may write that state.
type BroadcastProcess[I, B, O any] struct {
	CoProcess[I, B, O]
	bc BroadcastContext[O]
}

// NewBroadcastProcess returns an operator as spec says.
func NewBroadcastProcess[I, B, O any](spec BroadcastProcessSpec[I, B, O]) *BroadcastProcess[I, B, O] {
	p := &BroadcastProcess[I, B, O]{}
	p.spec = CoProcessSpec[I, B, O]{Open: spec.Open, ProcessA: spec.Process, Close: spec.Close}
	if broadcast := spec.ProcessBroadcast; broadcast != nil {
		p.spec.ProcessB = func(_ *ProcessContext[O], v *B) { broadcast(&p.bc, v) }
	}
	p.c.emitter = newEmitter(spec.Sides)
	p.bc.emission = &p.c.emission
	return p
}

// KeyedBroadcastProcessSpec describes a KeyedBroadcastProcess operator. Key, KeyType and both Process functions are
// required. As in KeyedProcessSpec, the functions belong to one subtask.
type KeyedBroadcastProcessSpec[K comparable, I, B, O any] struct {
	// Key returns the key of a record of input 0, as hashed by the upstream exchange.
	Key     func(v *I) K
	KeyType codec.Key[K]
	// Open is called before the first record. Declare keyed and broadcast state here.
	Open func(o *OpenContext) error
	// Process is called with every record of input 0. v is borrowed.
	Process func(c *KeyedContext[K, O], v *I)
	// ProcessBroadcast is called with every record of input 1, on every subtask. v is borrowed.
	ProcessBroadcast func(c *BroadcastContext[O], v *B)
	// OnTimer is called when a timer of c.Key() fires.
	OnTimer func(c *TimerContext[K, O], t flow.Time)
	// Close is called once at the end, also after a failure, but not when Open was not called.
	Close func() error
	// Sides are the side outputs: outputs 1, 2, ... of the operator.
	Sides []SideOutput
}

// KeyedBroadcastProcess is BroadcastProcess with state and timers for the keys of its main input: a KeyedCoProcess whose
// second input has no key.
type KeyedBroadcastProcess[K comparable, I, B, O any] struct {
	KeyedCoProcess[K, I, B, O]
	broadcast func(c *BroadcastContext[O], v *B)
	bc        BroadcastContext[O]
}

// NewKeyedBroadcastProcess returns an operator as spec says.
func NewKeyedBroadcastProcess[K comparable, I, B, O any](spec KeyedBroadcastProcessSpec[K, I, B, O]) *KeyedBroadcastProcess[K, I, B, O] {
	p := &KeyedBroadcastProcess[K, I, B, O]{broadcast: spec.ProcessBroadcast}
	p.spec = KeyedCoProcessSpec[K, I, B, O]{KeyA: spec.Key, Open: spec.Open, ProcessA: spec.Process, Close: spec.Close}
	p.keyType, p.onTimer = spec.KeyType, spec.OnTimer
	p.c.emitter = newEmitter(spec.Sides)
	p.bc.emission = &p.c.emission
	return p
}

// Open implements Operator.
func (p *KeyedBroadcastProcess[K, I, B, O]) Open(ctx *Context) error {
	broadcast := p.broadcast
	if broadcast == nil {
		return errNoFunctions
	}
	p.b.Record = func(v *B, t flow.Time) {
		p.c.time = t
		broadcast(&p.bc, v)
	}
	return p.openA(ctx)
}
