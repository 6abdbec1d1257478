package pgwire

import (
	"context"
	"time"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/session"
)

// Engine is what the Engine of a Gate's session must be.
type Engine interface {
	session.Engine
	Activity
	// MayRun returns nil if the user may run a statement of this kind.
	MayRun(st ast.Statement) error
	// RepeatReads makes all queries read a table, and the tables connected with it, at one checkpoint until end is
	// called. That checkpoint is kept until then, or until ctx ends.
	RepeatReads(ctx context.Context) (end func())
}

func (c *conn) engine() Engine { return c.config.Engine.(Engine) }

// snapshotTime is how long a REPEATABLE READ transaction keeps checkpoints from being deleted.
const snapshotTime = 10 * time.Minute

const repeatableRead = "repeatable read"

// snapshot is the view of a REPEATABLE READ transaction, from its first query on.
type snapshot struct {
	ctx context.Context // ends after snapshotTime
	end func()
}

// repeats reports whether queries belong to a snapshot.
func (c *conn) repeats() bool {
	return c.snapshot != nil || c.status != idle && c.settings[isolation] == repeatableRead
}

// beginQuery takes the snapshot of the transaction if it needs one, or checks its age.
func (c *conn) beginQuery() error {
	c.queried = c.status != idle
	switch {
	case !c.repeats():
	case c.snapshot == nil:
		ctx, cancel := context.WithTimeout(context.Background(), snapshotTime) // endSnapshot runs when the connection ends
		end := c.engine().RepeatReads(ctx)
		c.snapshot = &snapshot{ctx, func() { cancel(); end() }}
	case c.snapshot.ctx.Err() != nil:
		return errorf("72000", "snapshot too old: a REPEATABLE READ transaction may query for %v; roll back and begin again", snapshotTime)
	}
	return nil
}

// endSnapshot must follow endPortals or closePortals.
func (c *conn) endSnapshot() {
	if c.snapshot != nil {
		c.snapshot.end()
		c.snapshot = nil
	}
}
