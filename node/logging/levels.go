package logging

import (
	"context"
	"log/slog"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
)

const module = "github.com/weirstream/weir/"

// levels is one configuration. It is not changed once it is in use.
type levels struct {
	others, lowest slog.Level
	components     map[string]slog.Level
	byCaller       sync.Map // slog.Level by program counter
}

// filter drops the records below the level of their component.
type filter struct {
	next   slog.Handler
	levels *atomic.Pointer[levels] // shared with all derived loggers
}

// New returns a logger that passes records to next, which should accept all levels. level applies to all components
// that are not listed. Weir's packages are named without the module's path, such as connectors/kafka.
func New(next slog.Handler, level slog.Level, components map[string]slog.Level) *slog.Logger {
	log := slog.New(filter{next, new(atomic.Pointer[levels])})
	SetLevels(log, level, components)
	return log
}

// SetLevels changes the levels of a logger made by New, and of all that are derived from it. It ignores other loggers.
func SetLevels(log *slog.Logger, level slog.Level, components map[string]slog.Level) {
	f, ok := log.Handler().(filter)
	if !ok {
		return
	}
	l := &levels{others: level, lowest: level, components: components}
	for _, own := range components {
		l.lowest = min(l.lowest, own)
	}
	f.levels.Store(l)
}

// Enabled implements slog.Handler.
func (f filter) Enabled(_ context.Context, level slog.Level) bool {
	return level >= f.levels.Load().lowest
}

// Handle implements slog.Handler. A record without a caller comes from another process, which has filtered it.
func (f filter) Handle(ctx context.Context, r slog.Record) error {
	if r.PC != 0 && r.Level < f.levels.Load().at(r.PC) {
		return nil
	}
	return f.next.Handle(ctx, r)
}

// WithAttrs implements slog.Handler.
func (f filter) WithAttrs(attrs []slog.Attr) slog.Handler {
	return filter{f.next.WithAttrs(attrs), f.levels}
}

// WithGroup implements slog.Handler.
func (f filter) WithGroup(name string) slog.Handler { return filter{f.next.WithGroup(name), f.levels} }

// at is the level of the most specific component that has the caller.
func (l *levels) at(pc uintptr) slog.Level {
	if len(l.components) == 0 {
		return l.others
	}
	if level, ok := l.byCaller.Load(pc); ok {
		return level.(slog.Level)
	}
	frame, _ := runtime.CallersFrames([]uintptr{pc}).Next()
	level := l.of(packageOf(frame.Function))
	l.byCaller.Store(pc, level)
	return level
}

func (l *levels) of(pkg string) slog.Level {
	for {
		if level, ok := l.components[pkg]; ok {
			return level
		}
		last := strings.LastIndexByte(pkg, '/')
		if last < 0 {
			return l.others
		}
		pkg = pkg[:last]
	}
}

// packageOf cuts the package out of a function's full name.
func packageOf(function string) string {
	function, _, _ = strings.Cut(function, "[") // type arguments have paths of their own
	dir := strings.LastIndexByte(function, '/') + 1
	name, _, _ := strings.Cut(function[dir:], ".")
	return strings.TrimPrefix(function[:dir]+name, module)
}
