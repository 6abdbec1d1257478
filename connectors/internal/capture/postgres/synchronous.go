package postgres

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
)

// The server takes the job for a synchronous standby if synchronous_standby_names matches its application_name. A commit would then wait
// for the job's checkpoint, while the job may wait for that commit to become visible or to release its locks. The job cannot confirm it
// earlier, because the slot would discard the changes. So each of its status updates is followed by one that has flushed nothing, and
// the server turns to another standby. No commit then waits longer than it would without the job. The first update still releases
// the commits up to the checkpoint, which no real standby may have.

const synchronousAdvice = "list only the real standbys, by name, in synchronous_standby_names"

const synchronousWarning = "the server may count this job as a synchronous standby, which it cannot be, but its checkpoints can " +
	"release commits that no real standby has, even while none is connected, so a failover can lose those: " + synchronousAdvice

var errOnlyStandby = errors.New("the job would be the server's only synchronous standby, so commits would wait for its checkpoints, and " +
	"a migration would never end: " + synchronousAdvice + ", or connect one of them")

// standbyName matches the names in synchronous_standby_names, and its keywords.
var standbyName = regexp.MustCompile(`"[^"]*"|[^\s,()"]+`)

// checkSynchronous sets f.synchronous. It reads the setting, because pg_stat_replication hides that from most users.
func (f *follower) checkSynchronous(ctx context.Context) error {
	rows, err := f.query(ctx, "SELECT current_setting('synchronous_standby_names'), current_setting('application_name'), pg_is_in_recovery()")
	if err != nil {
		return err
	}
	row := rows[0]
	f.synchronous = !f.SnapshotOnly && !isTrue(row[2]) && namesStandby(*row[0], *row[1])
	return nil
}

// namesStandby reports whether a value of synchronous_standby_names matches an application_name.
func namesStandby(setting, application string) bool {
	return slices.ContainsFunc(standbyName.FindAllString(setting, -1), func(name string) bool {
		name = strings.Trim(name, `"`)
		return name == "*" || strings.EqualFold(name, application)
	})
}

// standbyProblem refuses a Capture that has no slot yet, and would be the only synchronous standby. It follows checkSynchronous.
// Only physical standbys count, which connect to no database: a logical one may be another job.
func (f *follower) standbyProblem(ctx context.Context) (problem, _ error) {
	if !f.synchronous || f.Selections[0].Options == nil {
		return nil, nil
	}
	const text = `SELECT current_setting('synchronous_standby_names'), application_name FROM (SELECT) one
		LEFT JOIN pg_stat_replication ON pid IN (SELECT pid FROM pg_stat_activity WHERE datid IS NULL)
		WHERE NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = $1)`
	rows, err := f.query(ctx, text, f.Slot)
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	if slices.ContainsFunc(rows, func(row []*string) bool { return row[1] != nil && namesStandby(*row[0], *row[1]) }) {
		return nil, nil
	}
	return errOnlyStandby, nil
}

func (f *follower) serverWarnings() []string {
	if f.synchronous {
		return []string{synchronousWarning}
	}
	return nil
}

// sendStatus confirms the log up to the last checkpoint. The slot ignores the second message, which withdraws the job as a standby.
func (f *follower) sendStatus() error {
	f.log.Frontend().Send(f.statusUpdate(f.Durable.Load()))
	if f.synchronous {
		f.log.Frontend().Send(f.statusUpdate(0))
	}
	return f.log.Frontend().Flush()
}
