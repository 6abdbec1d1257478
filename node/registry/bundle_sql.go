//go:build !weir_lean || weir_sql

package registry

import "github.com/weirstream/weir/sql/session"

// What plans the job of a script.
var (
	replay      = session.Replay
	olderScript = session.OlderScript
	needsOlder  = session.NeedsOlder
)
