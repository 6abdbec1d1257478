package jdbc

import (
	"context"
	"fmt"
	"time"

	"github.com/weirstream/weir/connectors/internal/dbserver"
	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/timeservice"
)

// lockWait is how long a statement waits for a lock before its table is postponed. PostgreSQL cancels an autovacuum after one second.
const lockWait = 2 * time.Second

func (*store) Obstacle(err error) journal.Obstacle {
	switch {
	case dbserver.TimedOutOnLock(err):
		return journal.Locked
	case dbserver.LacksPrivilege(err):
		return journal.Forbidden
	}
	return journal.NoObstacle
}

// lockSettings returns the part of a SET that limits the waits for locks. In PostgreSQL it lasts until the end of the transaction.
func (s *store) lockSettings(wait time.Duration) string {
	if s.db.IsMySQL() {
		return fmt.Sprintf("SESSION lock_wait_timeout = %d, innodb_lock_wait_timeout = %[1]d", int64(wait.Seconds()))
	}
	return fmt.Sprintf("LOCAL lock_timeout = '%ds'", int64(wait.Seconds()))
}

// definePatiently applies a step through define, with a lock timeout that adapts. A step may need a lock at its end, as when MySQL
// rebuilds a table. So that its work is not lost over and over, the next try waits for as long as that work took.
func (s *store) definePatiently(ctx context.Context, step *journal.Step) error {
	clock, wait := timeservice.Wall{}, max(lockWait, s.lostWork[step.Version])
	delete(s.lostWork, step.Version)
	if wait > lockWait {
		if err := s.exec(ctx, "SET "+s.lockSettings(wait)); err != nil {
			return err
		}
	}
	began := clock.Nanos()
	err := s.define(ctx, step)
	if dbserver.TimedOutOnLock(err) {
		s.lostWork[step.Version] = time.Duration(clock.Nanos()-began) - wait
	}
	return err
}
