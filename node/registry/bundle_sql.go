//go:build !weir_lean || weir_sql

package registry

import (
	_ "github.com/weirstream/weir/jars/tablebridge" // plans the SQL in the jobs of jars
	"github.com/weirstream/weir/sql/session"
)

// What plans the job of a script.
var (
	replay      = session.Replay
	olderScript = session.OlderScript
	needsOlder  = session.NeedsOlder
)
