package connectors

import (
	"github.com/weirstream/weir/flow"
)

// WrappedWriter is embedded by a writer that stands in front of another one. It passes on the optional abilities of the inner
// writer, which embedding the interface Writer would hide: without Settle, a checkpoint completes before its output is durable.
type WrappedWriter[T any] struct{ Writer[T] }

// Settle implements Settler.
func (w WrappedWriter[T]) Settle() func() error {
	if s, ok := w.Writer.(Settler); ok {
		return s.Settle()
	}
	return nil
}

// FlushDue implements Deferrer.
func (w WrappedWriter[T]) FlushDue() flow.Time {
	if d, ok := w.Writer.(Deferrer); ok {
		return d.FlushDue()
	}
	return flow.MaxTime
}

// Committed implements CommitHearer.
func (w WrappedWriter[T]) Committed(committables [][]byte) {
	if h, ok := w.Writer.(CommitHearer); ok {
		h.Committed(committables)
	}
}

// Watermark implements WatermarkHearer.
func (w WrappedWriter[T]) Watermark(mark flow.Watermark) {
	if h, ok := w.Writer.(WatermarkHearer); ok {
		h.Watermark(mark)
	}
}

// Unwrap returns the source that src stands in front of, or src itself. A source says so with a method Unwrap() Source[T], if it
// leaves splits and their states as they are. A job knows a source by the inner one, so its checkpoints fit with and without the outer.
func Unwrap[T any](src Source[T]) Source[T] {
	for {
		outer, ok := src.(interface{ Unwrap() Source[T] })
		if !ok {
			return src
		}
		src = outer.Unwrap()
	}
}
