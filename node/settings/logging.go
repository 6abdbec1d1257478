package settings

import (
	"log/slog"
	"maps"
	"slices"
	"strings"
)

// LogFile holds weir.log.file.*.
type LogFile struct {
	// Path is empty for standard error.
	Path     string
	MaxBytes int64
	Keep     int
}

func defaultLogFile() LogFile { return LogFile{MaxBytes: 100 << 20, Keep: 10} }

// maxLogFiles is far above what anybody keeps.
const maxLogFiles = 10_000

// logComponents are the top-level folders whose packages log.
var logComponents = []string{"actors", "checkpoint", "cluster", "connectors", "metrics", "node", "operators", "sql", "state", "web"}

func logRows() []row {
	return []row{
		{name: "weir.log.levels", doc: "Levels of components that differ from weir.log.level. A component is a Go package with those " +
			"below it. Example: connectors/kafka=debug,cluster=warn.", field: componentLevels(), derived: "none"},
		{name: "weir.log.file", doc: "File to write the log to, instead of standard error.",
			field: path(func(s *Settings) *string { return &s.LogFile.Path }), derived: "none: standard error"},
		{name: "weir.log.file-size", doc: "Size at which the log file is rotated.",
			field: size(1<<20, maxManaged, func(s *Settings) *int64 { return &s.LogFile.MaxBytes })},
		{name: "weir.log.files", doc: "Number of rotated log files to keep.",
			field: whole(1, maxLogFiles, func(s *Settings) *int { return &s.LogFile.Keep })},
	}
}

func componentLevels() field {
	one := oneOf(func(s *Settings) *slog.Level { return &s.LogLevel }, levels()...)
	return field{
		kind: "list",
		allowed: "a list of COMPONENT=LEVEL, where LEVEL is " + one.allowed + ", and COMPONENT is the import path of a package of " +
			"your own, or begins with " + strings.Join(logComponents, ", "),
		set: func(s *Settings, v string) bool {
			s.LogLevels = map[string]slog.Level{}
			for _, pair := range strings.FieldsFunc(v, func(r rune) bool { return r == ',' || r == ';' }) {
				name, text, _ := strings.Cut(pair, "=")
				name = strings.TrimSpace(name)
				top, _, nested := strings.Cut(name, "/")
				known := slices.Contains(logComponents, top) || name == "main" || nested && strings.Contains(top, ".")
				var scratch Settings
				if !known || !one.set(&scratch, strings.TrimSpace(text)) {
					return false
				}
				s.LogLevels[name] = scratch.LogLevel
			}
			return true
		},
		show: func(s *Settings) string {
			var pairs []string
			for _, name := range slices.Sorted(maps.Keys(s.LogLevels)) {
				pairs = append(pairs, name+"="+strings.ToLower(s.LogLevels[name].String()))
			}
			return strings.Join(pairs, ",")
		},
	}
}
