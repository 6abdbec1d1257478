package secret

import (
	"context"
	"fmt"
	"log/slog"
)

// Handler scrubs the messages and attributes of a log before next gets them.
func Handler(next slog.Handler) slog.Handler { return handler{next} }

type handler struct{ slog.Handler }

// Handle implements slog.Handler.
func (h handler) Handle(ctx context.Context, r slog.Record) error {
	out := slog.NewRecord(r.Time, r.Level, Scrub(r.Message), r.PC)
	r.Attrs(func(a slog.Attr) bool {
		out.AddAttrs(scrubAttr(a))
		return true
	})
	return h.Handler.Handle(ctx, out)
}

// WithAttrs implements slog.Handler.
func (h handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return handler{h.Handler.WithAttrs(scrubAttrs(attrs))}
}

// WithGroup implements slog.Handler.
func (h handler) WithGroup(name string) slog.Handler { return handler{h.Handler.WithGroup(name)} }

func scrubAttrs(attrs []slog.Attr) []slog.Attr {
	out := make([]slog.Attr, len(attrs))
	for i, a := range attrs {
		out[i] = scrubAttr(a)
	}
	return out
}

// scrubAttr leaves the type of a value without a secret as it is.
func scrubAttr(a slog.Attr) slog.Attr {
	switch a.Value = a.Value.Resolve(); a.Value.Kind() {
	case slog.KindGroup:
		a.Value = slog.GroupValue(scrubAttrs(a.Value.Group())...)
	case slog.KindString, slog.KindAny:
		v := a.Value.Any()
		if b, ok := v.([]byte); ok {
			v = string(b)
		}
		text := fmt.Sprintf("%+v", v)
		if clean := Scrub(text); clean != text {
			a.Value = slog.StringValue(clean)
		}
	}
	return a
}
