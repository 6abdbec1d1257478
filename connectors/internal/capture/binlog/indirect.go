package binlog

import (
	"context"
	"fmt"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/timeservice"
)

// A write that is logged as a statement may change tables that it does not name, through a view, a trigger or a stored function. The
// catalog cannot rule that out: it hides those objects from a user without privileges on them, and lacks the ones that were dropped since.

// followIndirectWrite reads the table of the current selection again, if that has ReloadsAfterStatements. p follows the verb of a write
// that was logged as a statement. It fails if that happens too often.
func (f *follower) followIndirectWrite(ctx context.Context, p tokens) error {
	p.skip("LOW_PRIORITY", "HIGH_PRIORITY", "DELAYED", "QUICK", "IGNORE", "INTO", "FROM")
	id := f.id(f.single(f.Selection))
	// Managed servers write their heartbeats to the database mysql, whose tables cannot have triggers.
	if !f.ReloadsAfterStatements || f.At.Captured[id] == nil || p.table().Schema == "mysql" {
		return nil
	}
	const why = "a session has logged a write as a statement, which may have changed the table through a view, a trigger or a function"
	if f.At.CountRepair(id, why, timeservice.Wall{}.Now()) != nil { // its advice is for pipelines
		return fmt.Errorf("%s is read again too often, because %s: let all sessions use binlog_format = ROW, or set the option "+
			"'scan.indirect-writes' = 'ignore' if their statements never reach a captured table", f.single(f.Selection), why)
	}
	end, err := f.LoggedUpTo(ctx) // one snapshot serves all such statements up to there
	if err == nil {
		f.ReadAgain(f.Selection, capture.Snapshot{Table: id, File: end.File, NotBefore: end.Offset}, why)
	}
	return err
}
