//go:build !weir_lean || weir_sql

package registry

import (
	"github.com/weirstream/weir/internal/scratch"
	_ "github.com/weirstream/weir/jars/tablebridge" // plans the SQL in the jobs of jars
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/stream"
)

func replay(pool *scratch.Pool, name, script, parts string, names map[string]string) (*stream.Job, error) {
	return session.ReplayParts(nil, pool, name, script, parts, names)
}

// These choose the plan of an earlier release.
var (
	olderScript = session.OlderScript
	needsOlder  = session.NeedsOlder
)
