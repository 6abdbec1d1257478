package operators

import (
	"reflect"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/preview"
)

// Limits of a record's text, in bytes: of what a span shows, of what is searched, and of a key.
const (
	maxValue    = 1 << 10
	maxSearched = 64 << 10
	maxKeyText  = 128
)

// Bundle is a record that stands for many rows, as the batches of SQL do. Counts and traces go by rows. A pointer to the record
// implements it.
type Bundle interface {
	RowCount() int
	// Cut points to a record of the same type with the rows from ≤ i < to. It shares their memory.
	Cut(from, to int) any
}

// KeyTexter is a route that can name the key of a record. Many subtasks call it at once.
type KeyTexter interface {
	// KeyText is the key of the record that v points to, as JSON. Of a Bundle it is that of the first row.
	KeyText(v any) string
}

// KeyText implements KeyTexter.
func (r HashRoute[T]) KeyText(v any) string {
	if r.Key == nil {
		return ""
	}
	return preview.JSON(r.Key(v.(*T)), maxKeyText)
}

// InputView says how people are shown the records of a step's input.
type InputView struct {
	Input int
	// Text is Step.Text of the step before.
	Text func(v any) string
	// Key is nil for an input that is not keyed.
	Key KeyTexter
}

func (s *Step) view(input int) InputView {
	for _, v := range s.Views {
		if v.Input == input {
			return v
		}
	}
	return InputView{}
}

// Presenter is an operator whose outputs have different columns, which only it can tell apart.
type Presenter interface {
	// OutputText replaces Step.Text. It is called while the record is being emitted.
	OutputText(v any) string
}

// TraceTexter is a record whose fields would mean little to people. A pointer to the record implements it.
type TraceTexter interface {
	// TraceText is a line with a JSON object for each of its rows.
	TraceText() string
}

// textBy is a record for people, cut off at limit bytes. Without a function it is JSON.
func textBy(text func(v any) string, v any, limit int) string {
	if own, ok := v.(TraceTexter); ok && text == nil {
		return preview.Cut(own.TraceText(), limit)
	}
	if text == nil {
		return preview.JSON(v, limit)
	}
	return preview.Cut(text(v), limit)
}

// valueText is a value of a state as JSON.
func valueText(v any) string {
	if r, ok := v.(interface{ shown() any }); ok {
		v = r.shown()
	}
	return preview.JSON(v, maxValue)
}

// stateText is "" for a state that is empty.
func stateText(v any) string {
	if text := valueText(v); text != "null" {
		return text
	}
	return ""
}

// shown is the accumulator as the user knows it.
func (r *Reduced[T]) shown() any {
	if r == nil || !r.Set {
		return nil
	}
	return &r.Value
}

// hasKey reports whether a key's text is what a person asks for: the key itself, or one part of a key that has several.
func hasKey(text, key string) bool {
	if strings.HasPrefix(text, "{") || strings.HasPrefix(text, "[") {
		return preview.HasWord(text, key)
	}
	return text == key || text == preview.JSON(key, maxKeyText)
}

// recordAt points to a record of a batch whose type is not known here.
func recordAt(b flow.Batch, i int) any {
	return reflect.ValueOf(b).Elem().Field(0).Index(i).Addr().Interface()
}

// isBundle reports whether records of a type are Bundles.
func isBundle(record reflect.Type) bool {
	return reflect.PointerTo(record).Implements(reflect.TypeFor[Bundle]())
}

func isEmptyBundle(v any) bool {
	b, ok := v.(Bundle)
	return ok && b.RowCount() == 0
}

// TracedRows returns the range of the rows that travel with a traced row of b. The two rows of an update stay together, because a sink
// would take the first one alone for a delete.
func TracedRows(b Bundle, row int) (from, to int) {
	limiter, ok := b.(CutLimiter)
	if !ok {
		return row, row + 1
	}
	from = row
	if limiter.NextCut(row) != row {
		from--
	}
	return from, limiter.NextCut(row + 1)
}

// rowCount is the number of rows in a batch of Bundles.
func rowCount(b flow.Batch) (n int) {
	for i := range b.Len() {
		n += recordAt(b, i).(Bundle).RowCount()
	}
	return n
}
