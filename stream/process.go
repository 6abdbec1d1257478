package stream

import (
	"fmt"

	"github.com/weirstream/weir/operators"
)

// A process function is described by a spec: the functions of one subtask, which may share variables. Operators
// therefore take a function that creates the spec. They call it once per subtask, and once while the job is defined, to
// learn its side outputs. Data that must survive a failure belongs in state, which is declared in the spec's Open.
type (
	// ProcessSpec holds the functions of Process.
	//
	//	Open func(o *OpenContext) error          // called before the first record
	//	Process func(c *ProcessContext[O], v *I) // called with every record
	//	Close func() error                       // called once at the end, also after a failure
	//	Sides []SideOutput                       // the side outputs
	ProcessSpec[I, O any] = operators.ProcessSpec[I, O]
	// KeyedProcessSpec holds the functions of ProcessKeyed. Its Key and KeyType are set by KeyBy.
	//
	//	Key func(v *I) K                            // the key of a record
	//	KeyType codec.Key[K]
	//	Open func(o *OpenContext) error             // called before the first record
	//	Process func(c *KeyedContext[K, O], v *I)   // called with every record
	//	OnTimer func(c *TimerContext[K, O], t Time) // called when c.Key()'s timer for t fires
	//	Close func() error                          // called once at the end, also after a failure
	//	Sides []SideOutput                          // the side outputs
	KeyedProcessSpec[K comparable, I, O any] = operators.KeyedProcessSpec[K, I, O]
	// CoProcessSpec holds the functions of CoProcess. ProcessA and ProcessB are never called concurrently.
	//
	//	Open func(o *OpenContext) error           // called before the first record
	//	ProcessA func(c *ProcessContext[O], v *A) // called with every record of the first input
	//	ProcessB func(c *ProcessContext[O], v *B) // called with every record of the second input
	//	Close func() error                        // called once at the end, also after a failure
	//	Sides []SideOutput                        // the side outputs
	CoProcessSpec[A, B, O any] = operators.CoProcessSpec[A, B, O]
	// KeyedCoProcessSpec holds the functions of CoProcessKeyed. Its KeyA, KeyB and KeyType are set by KeyBy. ProcessA
	// and ProcessB are never called concurrently.
	//
	//	KeyA func(v *A) K                           // the key of a record of the first input
	//	KeyB func(v *B) K                           // the key of a record of the second input
	//	KeyType codec.Key[K]
	//	Open func(o *OpenContext) error             // called before the first record
	//	ProcessA func(c *KeyedContext[K, O], v *A)  // called with every record of the first input
	//	ProcessB func(c *KeyedContext[K, O], v *B)  // called with every record of the second input
	//	OnTimer func(c *TimerContext[K, O], t Time) // called when a timer of c.Key() fires, whichever input set it
	//	Close func() error                          // called once at the end, also after a failure
	//	Sides []SideOutput                          // the side outputs
	KeyedCoProcessSpec[K comparable, A, B, O any] = operators.KeyedCoProcessSpec[K, A, B, O]

	// OpenContext is the context passed to a spec's Open. Use it to declare state, with NewValueState and the like. The
	// members below are for users; any others belong to the engine and are deprecated for use in jobs.
	//
	//	Name           string            // the operator's name
	//	Subtask        int               // index of this subtask, from 0
	//	Parallelism    int               // number of subtasks of the operator
	//	Log            *slog.Logger      // too slow to call for every record
	//	Clock          timeservice.Clock // the job's wall clock, which tests can replace
	//	Metrics()      *metrics.Group    // create your counters, gauges, histograms and meters here, and keep them
	//	DryRun()       bool              // true while a savepoint is checked: only declare state; Close follows at once
	//	Fail(err error)                  // same as returning the error
	OpenContext = operators.OpenContext
	// ProcessContext is the context passed to a process function.
	//
	//	Context() context.Context // carries the OpenTelemetry span of a traced record
	//	Counters() *Counters      // the operator's counters
	//	Emit(v O)                 // emits v with the timestamp of the current record
	//	EmitAt(v O, t Time)       // emits v with the timestamp t
	//	EmitRef(v *O)             // like Emit, without a copy; v must not change during the call
	//	Fail(err error)           // fails the job with err; it does not return
	//	ProcessingTime() Time     // the current wall-clock time
	//	Timestamp() Time          // of the current record or timer
	//	Watermark() Time          // the current watermark
	ProcessContext[O any] = operators.ProcessContext[O]
	// KeyedContext is the context passed to a keyed process function. It is scoped to the current key.
	//
	//	Context() context.Context // carries the OpenTelemetry span of a traced record
	//	Counters() *Counters      // the operator's counters
	//	DeleteEventTimer(t Time)
	//	DeleteProcessingTimer(t Time)
	//	Emit(v O)                       // emits v with the timestamp of the current record
	//	EmitAt(v O, t Time)             // emits v with the timestamp t
	//	EmitRef(v *O)                   // like Emit, without a copy; v must not change during the call
	//	Fail(err error)                 // fails the job with err; it does not return
	//	Key() K                         // of the current record or timer
	//	ProcessingTime() Time           // the current wall-clock time
	//	RegisterEventTimer(t Time)      // OnTimer is called when the watermark reaches t
	//	RegisterProcessingTimer(t Time) // OnTimer is called when processing time reaches t
	//	Timestamp() Time                // of the current record or timer
	//	Watermark() Time                // the current watermark
	KeyedContext[K comparable, O any] = operators.KeyedContext[K, O]
	// TimerContext is the context passed to OnTimer. It is scoped to the timer's key.
	//
	//	Context() context.Context // carries the OpenTelemetry span of a traced record
	//	Counters() *Counters      // the operator's counters
	//	DeleteEventTimer(t Time)
	//	DeleteProcessingTimer(t Time)
	//	Domain() TimeDomain             // whether the timer uses event time or processing time
	//	Emit(v O)                       // emits v with the timestamp of the current record
	//	EmitAt(v O, t Time)             // emits v with the timestamp t
	//	EmitRef(v *O)                   // like Emit, without a copy; v must not change during the call
	//	Fail(err error)                 // fails the job with err; it does not return
	//	Key() K                         // of the current record or timer
	//	ProcessingTime() Time           // the current wall-clock time
	//	RegisterEventTimer(t Time)      // OnTimer is called when the watermark reaches t
	//	RegisterProcessingTimer(t Time) // OnTimer is called when processing time reaches t
	//	Timestamp() Time                // of the current record or timer
	//	Watermark() Time                // the current watermark
	TimerContext[K comparable, O any] = operators.TimerContext[K, O]
	// Tag identifies a side output with records of type T, like Flink's OutputTag. List it in the spec's Sides, write
	// to it with Emit, and read it with SideOutput.
	//
	//	Emit(c Emitter, v T) // c is the context that the function was called with
	//	EmitAt(c Emitter, v T, t Time)
	//	ID() string
	Tag[T any] = operators.Tag[T]
	// Sides is the type of a spec's Sides field.
	Sides = []operators.SideOutput
)

// NewTag returns the tag of a side output. id must be unique within the operator.
func NewTag[T any](id string) Tag[T] { return operators.NewTag[T](id) }

// Process calls a function for every record. The function may emit any number of records to the main output and to side
// outputs.
func Process[I, O any](s Stream[I], newSpec func() ProcessSpec[I, O], opts ...Option) Stream[O] {
	var sides Sides
	err := missing("the function that makes the spec", newSpec == nil)
	if err == nil {
		spec := newSpec()
		sides, err = spec.Sides, missing("Process", spec.Process == nil)
	}
	return processThen[O](func() operators.Operator { return operators.NewProcess(newSpec()) },
		"", err, sides, []feed{{0, s.up}}, opts)
}

// ProcessKeyed calls a function for every record, with access to the state and timers of the record's key.
func ProcessKeyed[K comparable, I, O any](k Keyed[K, I], newSpec func() KeyedProcessSpec[K, I, O], opts ...Option) Stream[O] {
	var sides Sides
	err := firstOf(k.mistake(), missing("the function that makes the spec", newSpec == nil))
	if err == nil {
		spec := newSpec()
		sides, err = spec.Sides, missing("Process", spec.Process == nil)
	}
	return processThen[O](func() operators.Operator {
		spec := newSpec()
		spec.Key, spec.KeyType = k.key, k.typ
		return operators.NewKeyedProcess(spec)
	}, keyFormat(k), err, sides, []feed{{0, k.in.up}}, opts)
}

// Connected is a pair of streams that feed one operator.
type Connected[A, B any] struct {
	a Stream[A]
	b Stream[B]
}

// Connect pairs two streams, which may have different types. Pass the result to CoProcess.
func Connect[A, B any](a Stream[A], b Stream[B]) Connected[A, B] { return Connected[A, B]{a, b} }

// KeyedConnected is a pair of keyed streams that feed one operator.
type KeyedConnected[K comparable, A, B any] struct {
	a Keyed[K, A]
	b Keyed[K, B]
}

// ConnectKeyed pairs two keyed streams, so that records with the same key go to the same subtask. Pass the result to
// CoProcessKeyed.
func ConnectKeyed[K comparable, A, B any](a Keyed[K, A], b Keyed[K, B]) KeyedConnected[K, A, B] {
	return KeyedConnected[K, A, B]{a, b}
}

// CoProcess processes two streams with two functions, which may share state.
func CoProcess[A, B, O any](c Connected[A, B], newSpec func() CoProcessSpec[A, B, O], opts ...Option) Stream[O] {
	var sides Sides
	err := missing("the function that makes the spec", newSpec == nil)
	if err == nil {
		spec := newSpec()
		sides = spec.Sides
		err = firstOf(missing("ProcessA", spec.ProcessA == nil), missing("ProcessB", spec.ProcessB == nil))
	}
	return processThen[O](func() operators.Operator { return operators.NewCoProcess(newSpec()) },
		"", err, sides, []feed{{0, c.a.up}, {1, c.b.up}}, opts)
}

// CoProcessKeyed processes two keyed streams with two functions, which share each key's state and timers.
func CoProcessKeyed[K comparable, A, B, O any](c KeyedConnected[K, A, B], newSpec func() KeyedCoProcessSpec[K, A, B, O], opts ...Option) Stream[O] {
	var sides Sides
	err := firstOf(c.a.mistake(), c.b.mistake(), missing("the function that makes the spec", newSpec == nil))
	if err == nil {
		spec := newSpec()
		sides = spec.Sides
		err = firstOf(missing("ProcessA", spec.ProcessA == nil), missing("ProcessB", spec.ProcessB == nil))
	}
	return processThen[O](func() operators.Operator {
		spec := newSpec()
		spec.KeyA, spec.KeyB, spec.KeyType = c.a.key, c.b.key, c.a.typ
		return operators.NewKeyedCoProcess(spec)
	}, keyFormat(c.a), err, sides, []feed{{0, c.a.in.up}, {1, c.b.in.up}}, opts)
}

// SideOutput returns the records that an operator emits to tag. s must be the stream returned by an operator that lists
// tag in its Sides.
func SideOutput[T, O any](s Stream[O], tag Tag[T]) Stream[T] { return sideOf(s, "SideOutput", tag) }

// processThen adds an operator that runs process functions.
func processThen[O any](make func() operators.Operator, format string, err error, sides Sides, inputs []feed, opts []Option) Stream[O] {
	err = firstOf(err, checkSides(sides))
	j, n := add(step{kind: "process", make: make, check: check(err), format: format, inputs: inputs}, opts)
	j.sides[n] = sides
	return streamOf[O](j, n, 0)
}

func keyFormat[K comparable, T any](k Keyed[K, T]) string {
	if k.mistake() != nil {
		return ""
	}
	return "by " + k.typ.Codec.Fingerprint()
}

func checkSides(sides Sides) error {
	seen := map[string]bool{}
	for i, s := range sides {
		switch {
		case s == nil || s.ID() == "":
			return fmt.Errorf("side output %d has no name: make its tag with NewTag", i+1)
		case seen[s.ID()]:
			return fmt.Errorf("side output %q is listed twice", s.ID())
		}
		seen[s.ID()] = true
	}
	return nil
}

// sideOf finds the output of tag. asked names the calling function, for errors.
func sideOf[T, O any](s Stream[O], asked string, tag Tag[T]) Stream[T] {
	j, none := s.up.job, Stream[T]{upstream{job: s.up.job, record: recordOf[T](), auto: true}}
	if len(s.up.outputs) == 0 {
		return none
	}
	if len(s.up.outputs) > 1 {
		j.fail(s.up.from(), fmt.Errorf("%s: a union has no side output %q: take it from the operators upstream", asked, tag.ID()))
		return none
	}
	n := s.up.outputs[0].node
	for i, side := range j.sides[n] {
		if side == nil || side.ID() != tag.ID() {
			continue
		}
		if side.Type() != tag.Type() {
			j.fail(n.Name, fmt.Errorf("%s: side output %q has records of type %v, not %v", asked, tag.ID(), side.Type(), tag.Type()))
		}
		return streamOf[T](j, n, i+1)
	}
	j.fail(n.Name, fmt.Errorf("%s: the operator has no side output %q", asked, tag.ID()))
	return none
}
