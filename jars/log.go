package jars

import (
	"bytes"
	"context"
	"log/slog"
)

// maxLine, in bytes, is where a line of a JVM is broken.
const maxLine = 16 << 10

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

// levelOf reads the level that SLF4J's simple logger puts first.
func levelOf(line []byte) slog.Level {
	switch {
	case bytes.HasPrefix(line, []byte("ERROR ")):
		return slog.LevelError
	case bytes.HasPrefix(line, []byte("WARN ")):
		return slog.LevelWarn
	}
	return slog.LevelInfo
}
