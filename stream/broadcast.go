package stream

import "github.com/weirstream/weir/operators"

// What functions of steps with a broadcast input are given.
type (
	// BroadcastProcessSpec is the functions of BroadcastProcess.
	//
	//	Open func(o *OpenContext) error                     // called before the first record
	//	Process func(c *ProcessContext[O], v *I)            // called with every record of the first input
	//	ProcessBroadcast func(c *BroadcastContext[O], v *B) // called with every broadcast record, on every subtask
	//	Close func() error                                  // called once at the end, also after a failure
	//	Sides []SideOutput                                  // the side outputs
	BroadcastProcessSpec[I, B, O any] = operators.BroadcastProcessSpec[I, B, O]
	// KeyedBroadcastProcessSpec is the functions of BroadcastProcessKeyed. Its Key and KeyType are set by KeyBy.
	//
	//	Key func(v *I) K                                    // the key of a record
	//	KeyType codec.Key[K]
	//	Open func(o *OpenContext) error                     // called before the first record
	//	Process func(c *KeyedContext[K, O], v *I)           // called with every record of the first input
	//	ProcessBroadcast func(c *BroadcastContext[O], v *B) // called with every broadcast record, on every subtask
	//	OnTimer func(c *TimerContext[K, O], t Time)         // called when a timer of c.Key() comes due
	//	Close func() error                                  // called once at the end, also after a failure
	//	Sides []SideOutput                                  // the side outputs
	KeyedBroadcastProcessSpec[K comparable, I, B, O any] = operators.KeyedBroadcastProcessSpec[K, I, B, O]
	// BroadcastContext is what ProcessBroadcast may see and do. It alone may write BroadcastState.
	//
	//	Counters() *Counters  // of the step
	//	Emit(v O)             // sends v on, with the time of the current record
	//	EmitAt(v O, t Time)   // sends v on with another time
	//	EmitRef(v *O)         // Emit without a copy: v must not change during the call
	//	Fail(err error)       // fails the job with err; it does not return
	//	ProcessingTime() Time // the clock on the wall
	//	Timestamp() Time      // of the current record, or timer
	//	Watermark() Time      // how far event time has come
	BroadcastContext[O any] = operators.BroadcastContext[O]
)

// WithBroadcast is a stream, and another whose records all subtasks get.
type WithBroadcast[I, B any] struct {
	in  Stream[I]
	all Stream[B]
}

// ConnectBroadcast joins a stream with one that every subtask is to know: rules, settings, a small table. It is to be given
// to BroadcastProcess. The stream all is broadcast, whatever its partitioning was.
func ConnectBroadcast[I, B any](in Stream[I], all Stream[B]) WithBroadcast[I, B] {
	return WithBroadcast[I, B]{in, all.Broadcast()}
}

// KeyedWithBroadcast is a keyed stream, and another whose records all subtasks get.
type KeyedWithBroadcast[K comparable, I, B any] struct {
	in  Keyed[K, I]
	all Stream[B]
}

// ConnectBroadcastKeyed is ConnectBroadcast for a keyed stream, to be given to BroadcastProcessKeyed.
func ConnectBroadcastKeyed[K comparable, I, B any](in Keyed[K, I], all Stream[B]) KeyedWithBroadcast[K, I, B] {
	return KeyedWithBroadcast[K, I, B]{in, all.Broadcast()}
}

// BroadcastProcess calls Process with each record of the main stream. Process reads the BroadcastState that ProcessBroadcast writes.
// ProcessBroadcast is called on every subtask with every broadcast record. Its changes to the state must depend only on the record and the
// state. Every subtask emits its output.
//
// There is no order between the two streams: a record may come before the broadcast one that it needs. Where that matters,
// keep it in state until then.
func BroadcastProcess[I, B, O any](c WithBroadcast[I, B], newSpec func() BroadcastProcessSpec[I, B, O], opts ...Option) Stream[O] {
	var sides Sides
	err := missing("the function that makes the spec", newSpec == nil)
	if err == nil {
		spec := newSpec()
		sides = spec.Sides
		err = firstOf(missing("Process", spec.Process == nil), missing("ProcessBroadcast", spec.ProcessBroadcast == nil))
	}
	return processThen[O](func() operators.Operator { return operators.NewBroadcastProcess(newSpec()) },
		"", err, sides, []feed{{0, c.in.up}, {1, c.all.up}}, opts)
}

// BroadcastProcessKeyed is BroadcastProcess with state and timers for the keys of the main stream. ProcessBroadcast has no
// key: it reads and writes BroadcastState only.
func BroadcastProcessKeyed[K comparable, I, B, O any](c KeyedWithBroadcast[K, I, B], newSpec func() KeyedBroadcastProcessSpec[K, I, B, O], opts ...Option) Stream[O] {
	var sides Sides
	err := firstOf(c.in.mistake(), missing("the function that makes the spec", newSpec == nil))
	if err == nil {
		spec := newSpec()
		sides = spec.Sides
		err = firstOf(missing("Process", spec.Process == nil), missing("ProcessBroadcast", spec.ProcessBroadcast == nil))
	}
	return processThen[O](func() operators.Operator {
		spec := newSpec()
		spec.Key, spec.KeyType = c.in.key, c.in.typ
		return operators.NewKeyedBroadcastProcess(spec)
	}, keyFormat(c.in), err, sides, []feed{{0, c.in.in.up}, {1, c.all.up}}, opts)
}
