package stream

import "github.com/weirstream/weir/operators"

// Types used by operators with a broadcast input.
type (
	// BroadcastProcessSpec holds the functions of BroadcastProcess.
	//
	//	Open func(o *OpenContext) error                     // called before the first record
	//	Process func(c *ProcessContext[O], v *I)            // called with every record of the first input
	//	ProcessBroadcast func(c *BroadcastContext[O], v *B) // called with every broadcast record, on every subtask
	//	Close func() error                                  // called once at the end, also after a failure
	//	Sides []SideOutput                                  // the side outputs
	BroadcastProcessSpec[I, B, O any] = operators.BroadcastProcessSpec[I, B, O]
	// KeyedBroadcastProcessSpec holds the functions of BroadcastProcessKeyed. Its Key and KeyType are set by KeyBy.
	//
	//	Key func(v *I) K                                    // the key of a record
	//	KeyType codec.Key[K]
	//	Open func(o *OpenContext) error                     // called before the first record
	//	Process func(c *KeyedContext[K, O], v *I)           // called with every record of the first input
	//	ProcessBroadcast func(c *BroadcastContext[O], v *B) // called with every broadcast record, on every subtask
	//	OnTimer func(c *TimerContext[K, O], t Time)         // called when a timer of c.Key() fires
	//	Close func() error                                  // called once at the end, also after a failure
	//	Sides []SideOutput                                  // the side outputs
	KeyedBroadcastProcessSpec[K comparable, I, B, O any] = operators.KeyedBroadcastProcessSpec[K, I, B, O]
	// BroadcastContext is the context passed to ProcessBroadcast. It is the only context that can write BroadcastState.
	//
	//	Counters() *Counters  // the operator's counters
	//	Emit(v O)             // emits v with the timestamp of the current record
	//	EmitAt(v O, t Time)   // emits v with the timestamp t
	//	EmitRef(v *O)         // like Emit, without a copy; v must not change during the call
	//	Fail(err error)       // fails the job with err; it does not return
	//	ProcessingTime() Time // the current wall-clock time
	//	Timestamp() Time      // of the current record or timer
	//	Watermark() Time      // the current watermark
	BroadcastContext[O any] = operators.BroadcastContext[O]
)

// WithBroadcast is a main stream connected to a broadcast stream, whose records go to every subtask.
type WithBroadcast[I, B any] struct {
	in  Stream[I]
	all Stream[B]
}

// ConnectBroadcast connects a stream with one that every subtask needs to see, such as rules, settings or a small
// table. Pass the result to BroadcastProcess. The stream all is broadcast, whatever its partitioning was.
func ConnectBroadcast[I, B any](in Stream[I], all Stream[B]) WithBroadcast[I, B] {
	return WithBroadcast[I, B]{in, all.Broadcast()}
}

// KeyedWithBroadcast is a keyed stream connected to a broadcast stream, whose records go to every subtask.
type KeyedWithBroadcast[K comparable, I, B any] struct {
	in  Keyed[K, I]
	all Stream[B]
}

// ConnectBroadcastKeyed is like ConnectBroadcast, for a keyed stream. Pass the result to BroadcastProcessKeyed.
func ConnectBroadcastKeyed[K comparable, I, B any](in Keyed[K, I], all Stream[B]) KeyedWithBroadcast[K, I, B] {
	return KeyedWithBroadcast[K, I, B]{in, all.Broadcast()}
}

// BroadcastProcess calls Process for each record of the main stream, and calls ProcessBroadcast on every subtask for
// every broadcast record. ProcessBroadcast writes the BroadcastState that Process reads. Its changes must depend only
// on the record and the state, so that all subtasks agree. Whatever it emits is emitted by every subtask.
//
// The two streams are not ordered with respect to each other: a record may arrive before the broadcast record that it
// needs. If that matters, buffer the record in state until then.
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

// BroadcastProcessKeyed is like BroadcastProcess, with keyed state and timers for the main stream. ProcessBroadcast has
// no current key, so it can only access BroadcastState.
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
