package jars

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
)

// maxLine, in bytes, is where a line of a JVM is broken.
const maxLine = 16 << 10

// samplePackages are those below org.apache.flink that hold programs. Some of them write their results to the log.
var samplePackages = []string{"examples", "playgrounds", "quickstart", "streaming.examples", "training", "walkthrough"}

// log4jConfig writes the lines that levelOf reads. Log4j is not shut down, so that the job's shutdown hooks can still log.
const log4jConfig = `shutdownHook = disable
appender.weir.type = Console
appender.weir.name = weir
appender.weir.target = SYSTEM_ERR
appender.weir.layout.type = PatternLayout
appender.weir.layout.pattern = %p %c - %m%n
rootLogger.level = info
rootLogger.appenderRef.weir.ref = weir
`

// logOptions returns the options of a JVM that send its log to the standard error. They configure Log4j, which the SDK and Flink's
// folder lib have, through a file in dir. They also configure SLF4J's simple logger, which a copy of an earlier SDK has instead.
func logOptions(dir string) ([]string, error) {
	levels := [][2]string{{"org.apache", "warn"}, {"org.apache.flink.metrics", "error"}}
	for _, name := range samplePackages {
		levels = append(levels, [2]string{"org.apache.flink." + name, "info"})
	}
	const simple = "-Dorg.slf4j.simpleLogger."
	file, config := filepath.Join(dir, "log4j2.properties"), []byte(log4jConfig)
	options := []string{"-Dlog4j.configurationFile=" + file, simple + "showThreadName=false"}
	for i, l := range levels {
		config = fmt.Appendf(config, "logger.l%d.name = %s\nlogger.l%[1]d.level = %[3]s\n", i, l[0], l[1])
		options = append(options, simple+"log."+l[0]+"="+l[1])
	}
	return options, os.WriteFile(file, config, 0o600)
}

// logWriter turns the standard error of a JVM into entries of its job's log.
type logWriter struct {
	log  *slog.Logger
	line []byte
}

func (w *logWriter) Write(p []byte) (int, error) {
	for _, c := range p {
		if c != '\n' {
			w.line = append(w.line, c)
		}
		if c == '\n' || len(w.line) == maxLine {
			w.log.Log(context.Background(), levelOf(w.line), string(w.line))
			w.line = w.line[:0]
		}
	}
	return len(p), nil
}

// levelOf reads the level that both loggers put first.
func levelOf(line []byte) slog.Level {
	switch {
	case bytes.HasPrefix(line, []byte("ERROR ")), bytes.HasPrefix(line, []byte("FATAL ")):
		return slog.LevelError
	case bytes.HasPrefix(line, []byte("WARN ")):
		return slog.LevelWarn
	}
	return slog.LevelInfo
}
