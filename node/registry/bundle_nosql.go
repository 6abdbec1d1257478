//go:build weir_lean && !weir_sql

package registry

import (
	"errors"

	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/stream"
)

func replay(*scratch.Pool, string, string, string, map[string]string) (*stream.Job, error) {
	return nil, errors.New("this binary has no SQL: build it with -tags weir_lean,weir_sql, or without tags")
}

func olderScript(string) (string, bool) { return "", false }

func needsOlder(_, _ *stream.Job, _ func(string) bool) bool { return false }
