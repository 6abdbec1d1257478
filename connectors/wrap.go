package connectors

import (
	"github.com/weirstream/weir/flow"
)

// WrappedWriter is meant to be embedded by a writer that wraps another one. It forwards the inner writer's optional
// interfaces, which embedding a plain Writer would hide. Without Settle, for example, a checkpoint would complete
// before its output is durable.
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

// Unwrap returns the innermost source that src wraps, or src itself. A wrapper that leaves splits and their states
// unchanged should have a method Unwrap() Source[T]. A job identifies a source by the inner one, so its checkpoints are
// compatible with and without the wrapper.
func Unwrap[T any](src Source[T]) Source[T] {
	for {
		outer, ok := src.(interface{ Unwrap() Source[T] })
		if !ok {
			return src
		}
		src = outer.Unwrap()
	}
}
