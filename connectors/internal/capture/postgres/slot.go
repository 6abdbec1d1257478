package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
	"github.com/weirstream/weir/timeservice"
)

// This file creates and checks the replication slot, for which the server retains its log. A job can resume only if the slot still has
// all changes after the job's position, and no other process is reading it.

// SlotWarning is how many bytes of log a slot may retain without a warning. Another follows each time that doubles.
// Only tests change it.
var SlotWarning uint64 = 1 << 30

// The comments of a publication that a job has created: alone, or followed by the name of the slot that it then created.
const (
	madePublication = "Created by Weir"
	madeWithSlot    = madePublication + ", with the replication slot "
)

// currentLSN is the end of the log as far as it is written, also on a standby.
const currentLSN = "CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END"

// logEnd returns a place that follows the commits of all transactions that queries have seen, including asynchronous ones.
// The query takes a transaction ID, so that its own commit makes the server flush and send the log up to there.
func (f *follower) logEnd(ctx context.Context) (capture.Place, error) {
	rows, err := f.query(ctx, "SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() "+
		"WHEN txid_current() > 0 THEN pg_current_wal_insert_lsn() END - '0/0'")
	if err != nil {
		return capture.Place{}, err
	}
	return capture.Place{Offset: dbserver.ToNumber(rows[0][0])}, nil
}

// slowSlot is how long the creation of a slot may take without a warning.
const slowSlot = 10 * time.Second

// findSlot creates the slot at the first start, and reports whether it has. Later it checks that the slot still has all
// unread changes.
func (f *follower) findSlot(ctx context.Context) (created bool, _ error) {
	rows, err := f.query(ctx, "SELECT confirmed_flush_lsn - '0/0', to_jsonb(s) ->> 'wal_status' = 'lost' FROM pg_replication_slots s "+
		"WHERE slot_name = $1", f.Slot)
	if err == nil && len(rows) > 0 && isTrue(rows[0][1]) && f.At.LSN == 0 && f.renewsSlot() {
		f.Context.Log.Info("the slot is created again, because the server has invalidated it", "slot", f.Slot)
		_, err = f.query(ctx, "SELECT pg_drop_replication_slot($1)", f.Slot)
		rows = nil
	}
	created = err == nil && len(rows) == 0 && f.At.LSN == 0
	if created {
		slow := timeservice.Wall{}.AfterFunc(slowSlot, func() {
			f.Context.Log.Warn("the new replication slot waits for transactions that have written and are still open; "+
				"pg_stat_activity lists them with a backend_xid", "slot", f.Slot)
		})
		f.Queue.CreatesSlot.Store(true)
		rows, err = f.query(ctx, f.createSlotQuery(), f.Slot)
		f.Queue.CreatesSlot.Store(false)
		slow.Stop()
	}
	switch {
	case err != nil:
		return false, err
	case len(rows) == 0:
		return false, fmt.Errorf("the slot %s is gone, and with it the changes since the checkpoint (a slot survives a failover only from "+
			"PostgreSQL 17 on, if the standby has sync_replication_slots): %s", f.Slot, f.LostAdvice("start the job without its state"))
	case isTrue(rows[0][1]):
		return false, f.errSlotLost()
	case rows[0][0] == nil:
		return false, errSlotBusy("the slot " + f.Slot + " is still being created, or is not logical")
	}
	begins, err := strconv.ParseUint(*rows[0][0], 10, 64)
	f.At.LSN = cmp.Or(f.At.LSN, begins)
	if begins > f.At.OldestLSN() {
		return false, fmt.Errorf("the slot %s has discarded changes that this job has not read: another job uses it, "+
			"or the job was restored from a checkpoint that is not the latest; if there is no later one, %s", f.Slot,
			f.LostAdvice(capture.StartOver))
	}
	return created, err
}

func (f *follower) errSlotLost() error {
	return fmt.Errorf("the server has invalidated the slot %s and discarded its changes: raise max_slot_wal_keep_size; %s",
		f.Slot, f.LostAdvice("drop the slot, "+capture.StartOver))
}

// renewsSlot reports whether a job without state may replace a slot that the server has invalidated. See CaptureConfig.RenewsSlot.
func (f *follower) renewsSlot() bool {
	return f.Selections[0].Options != nil && f.Selections[0].Options.RenewsSlot
}

// errSlotBusy is a temporary error.
func errSlotBusy(message string) error {
	return &pgconn.PgError{Severity: "ERROR", Code: "55006", Message: message}
}

// skipOldChanges moves a job without state to the end of the log, past what an earlier job has left in the slot. A
// transaction is logged a moment before queries see it, so the snapshots must wait for those that are writing.
func (f *follower) skipOldChanges(ctx context.Context, tables []*pgTable) error {
	rows, err := f.query(ctx, "SELECT "+currentLSN+" - '0/0'")
	if err != nil {
		return err
	}
	if !f.renewsSlot() {
		f.warnOfSkipping()
	}
	f.At.LSN = max(f.At.LSN, dbserver.ToNumber(rows[0][0]))
	return f.awaitWriters(ctx, tables...)
}

func (f *follower) warnOfSkipping() {
	f.Context.Log.Warn("the job starts without state on an existing slot, and skips the changes before its snapshot: "+
		"if the sink has rows of an earlier job, those that were deleted or truncated since stay there", "slot", f.Slot)
}

// slotHolder is the server's process that was found reading the slot.
type slotHolder struct {
	process, reply string // the time of its client's last status update
	replies        int    // how often that has changed
}

// A reader of the slot is another job once it has sent this many status updates, which come every second. A job with
// state may meet its own previous attempt, which a node that is cut off keeps running for up to 20 s.
const rivalReplies, rivalRepliesWithState = 3, 40

func slotInUse(slot, process string) string {
	return fmt.Sprintf("the slot %s is in use by another job or program (process %s of the server): stop that, or give this job "+
		"a slot of its own with 'slot.name'", slot, process)
}

// checkHolder fails while another process reads the slot. The error is temporary unless its client is seen to be alive.
func (f *follower) checkHolder(ctx context.Context) error {
	if f.SnapshotOnly {
		return nil
	}
	rows, err := f.query(ctx, "SELECT active_pid, COALESCE((SELECT to_jsonb(r) ->> 'reply_time' FROM pg_stat_replication r "+
		"WHERE pid = active_pid), '') FROM pg_replication_slots WHERE slot_name = $1 AND active", f.Slot)
	if err != nil || len(rows) == 0 {
		return err
	}
	process, reply, h := *rows[0][0], *rows[0][1], &f.holder
	if h.process != process {
		*h = slotHolder{process: process, reply: reply}
	} else if h.reply != reply {
		h.reply, h.replies = reply, h.replies+1
		if h.replies == rivalReplies && f.At.LSN != 0 {
			f.Context.Log.Warn("the source waits, because " + slotInUse(f.Slot, process))
		}
	}
	if h.replies >= rivalRepliesWithState || h.replies >= rivalReplies && f.At.LSN == 0 {
		return errors.New(slotInUse(f.Slot, process))
	}
	return errSlotBusy(slotInUse(f.Slot, process))
}

// checkSlot warns about a slot that retains much of the server's log, or that commits wait for.
//
// Its query also fails once the server begins to shut down, which ends the session. Otherwise the server would wait
// for the next checkpoint to confirm the end of its log.
func (f *follower) checkSlot(ctx context.Context) error {
	rows, err := f.query(ctx, "SELECT "+retainedBytes+" FROM pg_replication_slots WHERE slot_name = $1", f.Slot)
	if err != nil || len(rows) == 0 {
		return err
	}
	if err := f.checkSynchronous(ctx); err != nil {
		return err
	}
	f.reportWarnings()
	f.Context.ReportRetained(int64(dbserver.ToNumber(rows[0][0])))
	f.Measured.Store(true)
	switch held := dbserver.ToNumber(rows[0][0]); {
	case held < SlotWarning:
		f.warnedAt = 0
	case held >= 2*f.warnedAt:
		f.warnedAt = held
		f.Context.Log.Warn("a replication slot keeps the server from deleting its log: check that checkpoints complete and that the job keeps up",
			"slot", f.Slot, "bytes", held)
	}
	return nil
}
