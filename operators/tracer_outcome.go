package operators

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
)

// This file decides the outcome of a span, which says what has become of a traced record in one operator. As in
// tracer.go, a step is an operator's position in the chain, and a visit is the span of a record in one step while that
// is open.
//
// The tracer itself sees that a record was late, emitted or rejected, or that the operator holds it in Links for a
// later result. For any other record it takes the first of these that exists:
//
//   - the outcome that the operator has given to Explain;
//   - the answer of an Accountable operator;
//   - a guess from whether the state that the operator has passed to ShowState has changed.

// Accountable is an operator that can say why it has emitted nothing for a traced record.
type Accountable interface {
	// Account is called after the operator has processed the record. The note is a clause for people, in which "it" is the record.
	Account() (outcome flow.Outcome, note string)
}

// Batcher is an operator that collects records only to process them faster. A traced record passes it in a batch of its own.
type Batcher interface {
	// FlushBatch processes what was collected. It is called before and after a traced record.
	FlushBatch()
}

// Explain gives the outcome of the current span, in case the operator emits nothing. It takes precedence over Accountable.
func (t *Tracer) Explain(outcome flow.Outcome, note string) {
	t.current.Outcome, t.current.reason = outcome, note
}

// Explain is Tracer.Explain for any record. It does nothing unless the operator is processing a traced one.
func (c *Context) Explain(outcome flow.Outcome, note string) {
	if c.Tracer.in(c.step) {
		c.Tracer.Explain(outcome, note)
	}
}

// wasRejected reports whether the step has counted a rejected record since the visit began.
func (t *Tracer) wasRejected(s *visit) bool { return t.counters[s.step].Rejected.Load() > s.rejected }

// conclude sets the outcome and the note of a visit whose operator has finished with the record. If the operator has
// called UntilCheckpoint, it also keeps the trace open until a checkpoint with the record completes.
func (t *Tracer) conclude(s *visit) {
	switch {
	case t.counters[s.step].LateDropped.Load() > s.late:
		t.Explain(flow.Late, "late: the watermark had passed it")
	case s.outputs > 0 && s.kept: // the note still says what the record waits for
		s.Outcome = flow.Emitted
	case s.outputs > 0:
		t.Explain(flow.Emitted, "")
	case t.wasRejected(s):
		t.Explain(flow.Rejected, "skipped because of an error, and counted as rejected")
	default:
		if s.after != nil && s.Outcome != flow.Filtered { // the function of IfHeld, which may keep the record in Links
			s.after()
		}
		if s.kept { // a later span continues the trace
			s.Children++
		} else if s.Outcome == "" {
			t.Explain(t.account(s))
		}
	}
	if s.outputs > maxShownOutputs {
		s.Out += fmt.Sprintf("\n… %d records in all", s.outputs)
	}
	s.addNote(s.reason)
	if s.cut {
		s.addNote(fmt.Sprintf("further results are not traced: the limit is %d spans in a chain", maxVisits))
	}
	// While key is set, a source is only trying the record out, and its trace may be discarded.
	if s.commit != "" && s.Outcome != flow.Filtered && s.Outcome != flow.Rejected && t.key == "" && len(t.uncommitted) < maxLinks {
		t.uncommitted = append(t.uncommitted, awaited{from: t.sent(), step: s.step, note: s.commit})
	}
}

func (s *visit) addNote(note string) {
	if s.Note != "" && note != "" {
		s.Note += "; "
	}
	s.Note += note
}

// account is the outcome of a record for which the operator has neither emitted nor explained anything.
func (t *Tracer) account(s *visit) (flow.Outcome, string) {
	op, accounts := t.chain.ops[s.step].(Accountable)
	switch {
	case accounts:
		return op.Account()
	case slices.ContainsFunc(s.State, func(c flow.StateChange) bool { return c.Before != c.After }):
		return flow.Stored, "it has changed the state of its key, and has no result"
	case s.state != nil || s.resumed:
		return flow.Consumed, "it has no result"
	}
	return flow.Untracked, "the operator does not report what has become of it"
}

// end ends the trace from in a step, outside of any visit. It reports a span without duration, whose name is the step's
// followed by what. waitedFor says what the record has waited for since from was sent.
func (t *Tracer) end(step int, what string, from flow.Trace, waitedFor string, outcome flow.Outcome, note string) {
	s := t.newSpan(t.stepName(step)+", "+what, from, waitedFor)
	s.End, s.Outcome, s.Note = s.Start, outcome, note
	t.Report(s)
}

const noOutput = "the function has returned no record for it"

// Account implements Accountable.
func (s *mapping) Account() (flow.Outcome, string) {
	if s.filters {
		return flow.Filtered, "filtered: the function has returned false"
	}
	return flow.Consumed, noOutput
}

// Account implements Accountable.
func (*Process[I, O]) Account() (flow.Outcome, string) {
	return flow.Consumed, noOutput
}

// Account implements Accountable.
func (*CoProcess[A, B, O]) Account() (flow.Outcome, string) {
	return flow.Consumed, noOutput
}

// Account implements Accountable.
func (*Async[I, O]) Account() (flow.Outcome, string) {
	return flow.Consumed, noOutput
}

// Account implements Accountable.
func (*KeepFirst[K, T]) Account() (flow.Outcome, string) {
	return flow.Filtered, "filtered: it is not the first record of its key"
}
