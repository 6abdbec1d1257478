package postgres

import (
	"context"
	"fmt"
	"strings"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// A promoted standby begins a new timeline, and uses the LSNs after the end of its log for other transactions than the old primary has.
// A job that has read further would keep changes that no longer exist, and skip new ones. So the position has its timeline.

// createSlotQuery returns the statement that creates the slot $1. From PostgreSQL 17 on, standbys can keep a copy of it.
func (f *follower) createSlotQuery() string {
	const failoverSince = 17
	if f.major() < failoverSince {
		return "SELECT lsn - '0/0', false FROM pg_create_logical_replication_slot($1, 'pgoutput')"
	}
	return "SELECT lsn - '0/0', false FROM pg_create_logical_replication_slot($1, 'pgoutput', failover => NOT pg_is_in_recovery())"
}

// checkTimeline fails if the server's history lacks a part of the log that the job has read. Otherwise it records the timeline.
func (f *follower) checkTimeline(ctx context.Context) error {
	standby, err := f.query(ctx, "SELECT pg_is_in_recovery()")
	if err != nil {
		return err
	}
	identity, err := f.askSender(ctx, "IDENTIFY_SYSTEM")
	if err != nil {
		return err
	}
	now := capture.Timeline{System: identity[0], Number: dbserver.ToNumber(&identity[1])}
	if old := f.At.Timeline; old.System == now.System && old != now {
		if err := f.checkFork(ctx, old.Number, now.Number); err != nil {
			return err
		}
	} else if old.System != "" && old.System != now.System {
		if err := f.enterSystem(ctx); err != nil {
			return err
		}
	}
	f.At.Timeline = now
	if isTrue(standby[0][0]) { // it may pass to another timeline within a session
		f.At.Timeline = capture.Timeline{}
	}
	return nil
}

// enterSystem moves the position to the start of the slot on another system. pg_upgrade creates the slots again at a later LSN, and so may
// a user, so nothing says whether changes are missing. That counts as a gap. If there is no slot, findSlot fails.
func (f *follower) enterSystem(ctx context.Context) error {
	rows, err := f.query(ctx, "SELECT confirmed_flush_lsn - '0/0' FROM pg_replication_slots WHERE slot_name = $1 "+
		"AND confirmed_flush_lsn IS NOT NULL", f.Slot)
	if err != nil || len(rows) == 0 {
		return err
	}
	if dbserver.ToNumber(rows[0][0]) < f.At.LSN {
		return fmt.Errorf("the server is another system than the job has read, and its slot %s does not continue that log: check the "+
			"hostname; if it is right, %s", f.Slot, f.LostAdvice("start the job without its state"))
	}
	f.Context.Log.Warn("the server is another system than before, as after pg_upgrade: the job continues at the start of its slot there, "+
		"and may have missed changes", "slot", f.Slot)
	noteSkipped(&f.At)
	f.At.Fill()
	f.At.LSN, f.At.Within, f.At.Cursors, f.adopts = dbserver.ToNumber(rows[0][0]), nil, nil, true
	return nil
}

// checkFork fails if the job has read the timeline old beyond the LSN at which the server's timeline now has branched off.
func (f *follower) checkFork(ctx context.Context, old, now uint64) error {
	var fork uint64
	if now > old {
		history, err := f.askSender(ctx, fmt.Sprint("TIMELINE_HISTORY ", now))
		if err != nil {
			return err
		}
		fork = endOfTimeline(history[1], old)
	}
	read := f.At.LSN
	if f.At.Within != nil {
		read = max(read, f.At.Within.Commit+1)
	}
	if fork < read {
		return fmt.Errorf("a failover has lost transactions that the job has read: it is at %X/%X of timeline %d, which the server's "+
			"timeline %d has only up to %X/%X (to prevent this, list the standby in synchronized_standby_slots): %s",
			read>>32, uint32(read), old, now, fork>>32, uint32(fork), f.LostAdvice("drop the slot "+f.Slot+", "+capture.StartOver))
	}
	f.Context.Log.Info("resuming after a failover", "timeline", now, "previous", old)
	if f.At.Behind && (f.At.Horizon == nil || f.At.Horizon.Offset > fork) {
		f.Context.Log.Warn("the server has failed over while tables were copied: if it has lost transactions, the copies may have their rows; " +
			"compare them with the source, or copy them again")
		f.At.Horizon = nil
	}
	return nil
}

// askSender returns the row of a command of the replication protocol, which has at least two values.
func (f *follower) askSender(ctx context.Context, command string) (values []string, _ error) {
	conn, err := f.connect(ctx, true)
	if err != nil {
		return nil, err
	}
	defer conn.Close(ctx) // it has only read
	err = f.Server.InTime(ctx, 0, func(ctx context.Context) error {
		results, err := conn.Exec(ctx, command).ReadAll()
		if err != nil {
			return err
		} else if len(results) == 0 || len(results[0].Rows) == 0 || len(results[0].Rows[0]) < 2 {
			return fmt.Errorf("%s: %w", command, errShort)
		}
		for _, v := range results[0].Rows[0] {
			values = append(values, string(v))
		}
		return nil
	})
	return values, err
}

// endOfTimeline returns the LSN at which a history file leaves a timeline, or 0 if it does not descend from that.
func endOfTimeline(history string, timeline uint64) uint64 {
	for line := range strings.Lines(history) {
		var parent, high, low uint64
		// Other lines are empty, or comments.
		if _, err := fmt.Sscanf(line, "%d %X/%X", &parent, &high, &low); err == nil && parent == timeline {
			return high<<32 | low
		}
	}
	return 0
}
