package operators

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/preview"
)

// Sampling says for which records a source begins a trace.
type Sampling struct {
	// Every is one in so many records; 0 for none.
	Every int64
	// PerSecond bounds the traces that a subtask begins by Every, by a predicate or by a trace context.
	PerSecond int
	// Exported says that spans go to a collector. Only then does a TraceCarrier begin a trace.
	Exported bool
	// Search is a record that somebody waits for; nil for none.
	Search *Search
}

// Search asks for the next record with some properties. Each record is turned into text while a search goes on.
type Search struct {
	// Key is the key with which the record leaves the source's chain; "" for any. Each record that has it as a word is tried out, and
	// maxGuesses others a second, because the key may be computed. In a chain without a keyed exchange the word is enough.
	Key string
	// Match is a condition on the record as JSON; nil for any. Many subtasks call it at once.
	Match func(text string) bool
	// Taken is told the trace of a record that was found.
	Taken func(flow.TraceID)
}

// maxGuesses records a second cost a few percent of a core.
const maxGuesses = 2000

// TraceCarrier is a record that may bring a W3C trace context.
type TraceCarrier interface {
	// TraceParent is the value of the header traceparent, or "".
	TraceParent() string
}

// sampler chooses the records for which a source begins a trace.
type sampler[T any] struct {
	predicate func(v *T) bool
	parent    func(v *T) string
	rows      func(v *T) (int, flow.Trace)
	bundles   bool
	carriers  bool

	want   Sampling  // in the current poll
	read   int64     // records, or rows of bundles
	chosen int64     // what read was when Every last chose one
	second flow.Time // in which so many traces were begun
	begun  int
	tried  int // records that a search has tried out in that second
}

// TraceIf has the source trace the records for which predicate is true. It is called before Open.
func (s *Source[T]) TraceIf(predicate func(v *T) bool) { s.sampler.predicate = predicate }

// TraceParent has the source go on with the traces that records bring. parent is a record's W3C traceparent, or "". It is called before
// Open.
func (s *Source[T]) TraceParent(parent func(v *T) string) { s.sampler.parent = parent }

// TraceRows is TraceParent for a source of Bundles, where spans are exported. first is the first row of v that brings a sampled trace context,
// with that context; the number of rows if there is none. It is called before Open.
func (s *Source[T]) TraceRows(first func(v *T) (row int, from flow.Trace)) { s.sampler.rows = first }

// Read implements SourceHead.
func (s *Source[T]) Read() int64 { return s.sampler.read }

func (s *sampler[T]) open() {
	s.bundles = isBundle(reflect.TypeFor[T]())
	_, s.carriers = any((*T)(nil)).(TraceCarrier)
}

// plan is asked before a poll of up to most records. It returns how many to poll, and whether each has to pass Source.watch.
func (s *sampler[T]) plan(t *Tracer, most int, now flow.Time) (n int, watch bool) {
	if t == nil || t.Wanted == nil {
		return most, s.bundles
	}
	if s.want = t.Wanted(); now/1000 != s.second {
		s.second, s.begun, s.tried = now/1000, 0, 0
	}
	switch skip := s.skip(); {
	case s.bundles || s.want.Search != nil || s.looks():
		return most, true
	case skip == 0:
		return 1, true
	case skip > 0:
		return int(min(int64(most), skip)), false
	}
	return most, false
}

// looks reports whether a record's content may begin a trace now.
func (s *sampler[T]) looks() bool {
	return s.begun < s.want.PerSecond && (s.predicate != nil || s.parent != nil || (s.carriers || s.rows != nil) && s.want.Exported)
}

// skip is how many records pass before Every chooses one; -1 for all.
func (s *sampler[T]) skip() int64 {
	if s.want.Every <= 0 || s.begun >= s.want.PerSecond {
		return -1
	}
	return max(0, s.chosen+s.want.Every-1-s.read)
}

// choose counts a record, and reports whether it is traced and in which trace.
func (s *sampler[T]) choose(v *T) (from flow.Trace, ok bool) {
	if s.looks() {
		if s.parent != nil {
			from, ok = flow.ParseTraceParent(s.parent(v))
		} else if s.carriers && s.want.Exported {
			from, ok = flow.ParseTraceParent(any(v).(TraceCarrier).TraceParent())
		} else if s.rows != nil {
			row, parent := s.rows(v)
			from, ok = parent, row < any(v).(Bundle).RowCount()
		}
		ok = ok || s.predicate != nil && s.predicate(v)
	}
	if s.skip() == 0 {
		ok, s.chosen = true, s.read+1
	}
	if s.read++; ok {
		s.begun++
	}
	return from, ok
}

// watch emits a record that may be traced. A traced row of a bundle is emitted by itself, or with the other row of its update.
func (s *Source[T]) watch(v *T, t flow.Time) {
	if !s.sampler.bundles {
		s.watchOne(v, t)
		return
	}
	for {
		b := any(v).(Bundle)
		n := b.RowCount()
		at := s.nextTraced(b, n)
		if s.sampler.read += int64(at); at == n {
			s.emit(v, t)
			return
		}
		from, to := TracedRows(b, at)
		if from > 0 { // the time of a bundle may be a watermark, so only its last piece has it
			s.emit(b.Cut(0, from).(*T), flow.MinTime)
		}
		pieceTime := flow.MinTime
		if to == n {
			pieceTime = t
		}
		s.watchOne(b.Cut(from, to).(*T), pieceTime)
		s.sampler.read += int64(to - at - 1)
		if to == n {
			return
		}
		v = b.Cut(to, n).(*T)
	}
}

// nextTraced is the first of the n rows of b that is to be traced; n for none.
func (s *Source[T]) nextTraced(b Bundle, n int) int {
	if skip := s.sampler.skip(); skip >= 0 {
		n = int(min(int64(n), skip))
	}
	if s.sampler.rows != nil && s.sampler.looks() {
		row, _ := s.sampler.rows(any(b).(*T))
		n = min(n, row)
	}
	for i := 0; i < n && s.sampler.want.Search != nil; i++ {
		if s.sought(b.Cut(i, i+1)) {
			return i
		}
	}
	return n
}

// sought reports whether the search may be for v.
func (s *Source[T]) sought(v any) bool {
	search := s.sampler.want.Search
	text := textBy(s.ctx.Tracer.chain.steps[0].Text, v, maxSearched)
	guess := s.sampler.tried < maxGuesses && s.ctx.Tracer.chain.keyed()
	return (search.Key == "" || guess || preview.HasWord(text, search.Key)) &&
		(search.Match == nil || slices.ContainsFunc(strings.Split(text, "\n"), search.Match))
}

func (s *Source[T]) watchOne(v *T, t flow.Time) {
	from, chosen := s.sampler.choose(v)
	search := s.sampler.want.Search
	sought := search != nil && s.sought(v)
	if !chosen && !sought {
		s.emit(v, t)
		return
	}
	tr := s.ctx.Tracer
	if sought && tr.chain.keyed() {
		tr.key = search.Key
		s.sampler.tried++
	}
	span := tr.enter(0, from, "")
	span.Note = "split " + s.splits[s.turn].id
	if t = s.strategy.Time(v, t); t != flow.MinTime && !s.sampler.bundles {
		span.Note += fmt.Sprintf(", event time %v", t)
	}
	s.out.Emit(v, t)
	tr.leave()
	if sought && (tr.key == "" || tr.found) {
		search.Taken(span.Trace)
		s.sampler.want.Search = nil
	}
	tr.key, tr.found = "", false
	s.emitted++
	if w, ok := s.current.Record(unsafe.Pointer(v), t); ok {
		s.ctx.Task.EmitWatermark(flow.Watermark{Time: w})
	}
}

// keyed reports whether records leave the chain by key.
func (c *Chain) keyed() bool {
	for _, s := range c.steps {
		for _, x := range s.Exits {
			if _, ok := x.Spec.Route.(KeyTexter); ok {
				return true
			}
		}
	}
	return false
}
