package sqlengine

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"

	"github.com/weirstream/weir/internal/secret"
)

// connectorWarnings returns the log of a local job, or nil without a writer.
//
// A local job has no log file, and reports failures through its result. Only warnings of connectors that have marked
// their logger with the attribute "connector" are printed.
func connectorWarnings(w io.Writer) *slog.Logger {
	if w == nil {
		return nil
	}
	return slog.New(secret.Handler(warningPrinter{out: w}))
}

type warningPrinter struct {
	out    io.Writer
	marked bool
}

func (p warningPrinter) Enabled(_ context.Context, level slog.Level) bool {
	return p.marked && level >= slog.LevelWarn
}

func (p warningPrinter) WithGroup(string) slog.Handler { return p }

func (p warningPrinter) WithAttrs(attrs []slog.Attr) slog.Handler {
	p.marked = p.marked || slices.ContainsFunc(attrs, func(a slog.Attr) bool { return a.Key == "connector" })
	return p
}

func (p warningPrinter) Handle(_ context.Context, r slog.Record) error {
	line := "warning: " + r.Message
	r.Attrs(func(a slog.Attr) bool {
		line += fmt.Sprintf(" (%s: %v)", a.Key, a.Value)
		return true
	})
	_, err := fmt.Fprintln(p.out, line)
	return err
}
