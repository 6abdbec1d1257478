package postgres

import (
	"context"
	"regexp"
	"slices"
	"strings"
)

// The server takes the job for a synchronous standby if synchronous_standby_names matches its application_name. Commits then wait until
// the slot has passed them. The slot does not pass the changes of a postponed table, so the commit that would release its lock would wait
// forever. While a table is postponed, the job therefore reports that it has flushed nothing, and the server turns to another standby.

const synchronousWarning = "the server may count this job as a synchronous standby, so commits may wait for the job's checkpoints, and " +
	"without another standby a migration that locks a captured table may block all commits: list only the real standbys, by name, in " +
	"synchronous_standby_names"

// standbyName matches the names in synchronous_standby_names, and its keywords.
var standbyName = regexp.MustCompile(`"[^"]*"|[^\s,()"]+`)

// checkSynchronous sets f.synchronous. It reads the setting, because pg_stat_replication hides that from most users.
func (f *follower) checkSynchronous(ctx context.Context) error {
	rows, err := f.query(ctx, "SELECT current_setting('synchronous_standby_names'), current_setting('application_name'), pg_is_in_recovery()")
	if err != nil {
		return err
	}
	row := rows[0]
	f.synchronous = !f.SnapshotOnly && !isTrue(row[2]) && slices.ContainsFunc(standbyName.FindAllString(*row[0], -1), func(name string) bool {
		name = strings.Trim(name, `"`)
		return name == "*" || strings.EqualFold(name, *row[1])
	})
	return nil
}

func (f *follower) serverWarnings() []string {
	if f.synchronous {
		return []string{synchronousWarning}
	}
	return nil
}

// sendStatus confirms the log up to the last checkpoint. The slot ignores the second message, which withdraws the job as a standby.
func (f *follower) sendStatus() error {
	err := f.sendFlushed(f.Durable.Load())
	if err == nil && f.synchronous && len(f.At.Cursors) > 0 {
		return f.sendFlushed(0)
	}
	return err
}
