package database

import (
	"testing"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/capture/postgres"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// AllowShortSilence lets Server.GiveUp alone say how long a server may be silent, until a test ends. The test must not be a parallel one.
func AllowShortSilence(t *testing.T) {
	before := dbserver.LeastSilence
	dbserver.LeastSilence = 0
	t.Cleanup(func() { dbserver.LeastSilence = before })
}

// LowerLimits lowers the size at which slots are reported to 1 MiB, and that of a transaction which a checkpoint waits for to 3,000 rows.
// They stay so, since parallel tests read them. A test must call it before t.Parallel.
func LowerLimits() {
	postgres.SlotWarning, capture.MostHeldRows = 1<<20, 3000
}
