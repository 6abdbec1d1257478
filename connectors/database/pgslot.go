package database

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// slotWarning is how many bytes of log a slot may retain without a warning. Another follows each time that doubles.
// Only tests change it.
var slotWarning uint64 = 1 << 30

// The comments of a publication that a job has created: alone, or followed by the name of the slot that it then created.
const (
	madePublication = "Created by Weir"
	madeWithSlot    = madePublication + ", with the replication slot "
)

// currentLSN is the end of the log as far as it is written, also on a standby.
const currentLSN = "CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END"

// logEnd returns a place that follows the commits of all transactions that queries have seen, including asynchronous ones.
// The query takes a transaction ID, so that its own commit makes the server flush and send the log up to there.
func (f *pgFollower) logEnd(ctx context.Context) (binlogPlace, error) {
	rows, err := f.query(ctx, "SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() "+
		"WHEN txid_current() > 0 THEN pg_current_wal_insert_lsn() END - '0/0'")
	if err != nil {
		return binlogPlace{}, err
	}
	return binlogPlace{Offset: toNumber(rows[0][0])}, nil
}

// findSlot creates the slot at the first start, and reports whether it has. Later it checks that the slot still has all
// unread changes.
func (f *pgFollower) findSlot(ctx context.Context) (created bool, _ error) {
	rows, err := f.query(ctx, "SELECT confirmed_flush_lsn - '0/0', to_jsonb(s) ->> 'wal_status' = 'lost' FROM pg_replication_slots s "+
		"WHERE slot_name = $1", f.Slot)
	if err == nil && len(rows) > 0 && isTrue(rows[0][1]) && f.at.LSN == 0 && f.renewsSlot() {
		f.ctx.Log.Info("the slot is created again, because the server has invalidated it", "slot", f.Slot)
		_, err = f.query(ctx, "SELECT pg_drop_replication_slot($1)", f.Slot)
		rows = nil
	}
	created = err == nil && len(rows) == 0 && f.at.LSN == 0
	if created {
		rows, err = f.query(ctx, f.createSlotQuery(), f.Slot)
	}
	switch {
	case err != nil:
		return false, err
	case len(rows) == 0:
		return false, fmt.Errorf("the slot %s is gone, and with it the changes since the checkpoint (a slot survives a failover only from "+
			"PostgreSQL 17 on, if the standby has sync_replication_slots): %s", f.Slot, f.lostAdvice("start the job without its state"))
	case isTrue(rows[0][1]):
		return false, f.errSlotLost()
	case rows[0][0] == nil:
		return false, errSlotBusy("the slot " + f.Slot + " is still being created, or is not logical")
	}
	begins, err := strconv.ParseUint(*rows[0][0], 10, 64)
	f.at.LSN = cmp.Or(f.at.LSN, begins)
	if begins > f.at.LSN {
		return false, fmt.Errorf("the slot %s has discarded changes that this job has not read: another job uses it, "+
			"or the job was restored from a checkpoint that is not the latest; if there is no later one, %s", f.Slot,
			f.lostAdvice(startOver))
	}
	return created, err
}

func (f *pgFollower) errSlotLost() error {
	return fmt.Errorf("the server has invalidated the slot %s and discarded its changes: raise max_slot_wal_keep_size; %s",
		f.Slot, f.lostAdvice("drop the slot, "+startOver))
}

// renewsSlot is CaptureConfig.RenewsSlot.
func (f *pgFollower) renewsSlot() bool {
	return f.selections[0].capture != nil && f.selections[0].capture.RenewsSlot
}

// errSlotBusy is a temporary error.
func errSlotBusy(message string) error {
	return &pgconn.PgError{Severity: "ERROR", Code: "55006", Message: message}
}

// skipOldChanges moves a job without state to the end of the log, past what an earlier job has left in the slot. A
// transaction is logged a moment before queries see it, so the snapshots must wait for those that are writing.
func (f *pgFollower) skipOldChanges(ctx context.Context, tables []*pgTable) error {
	rows, err := f.query(ctx, "SELECT "+currentLSN+" - '0/0'")
	if err != nil {
		return err
	}
	if !f.renewsSlot() {
		f.warnOfSkipping()
	}
	f.at.LSN = max(f.at.LSN, toNumber(rows[0][0]))
	return f.awaitWriters(ctx, tables...)
}

func (f *pgFollower) warnOfSkipping() {
	f.ctx.Log.Warn("the job starts without state on an existing slot, and skips the changes before its snapshot: "+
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
func (f *pgFollower) checkHolder(ctx context.Context) error {
	if f.snapshotOnly {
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
		if h.replies == rivalReplies && f.at.LSN != 0 {
			f.ctx.Log.Warn("the source waits, because " + slotInUse(f.Slot, process))
		}
	}
	if h.replies >= rivalRepliesWithState || h.replies >= rivalReplies && f.at.LSN == 0 {
		return errors.New(slotInUse(f.Slot, process))
	}
	return errSlotBusy(slotInUse(f.Slot, process))
}

// dropPatience is how long DropSlot waits for the server, and for the job that has just ended to release the slot.
const dropPatience = 15 * time.Second

// DropSlot drops the replication slot and the publication of a job that has ended, so that PostgreSQL no longer retains its
// log for them. An empty publication is that of the slot's name. It is no error if they are gone.
//
// It drops only what a job has created, or what has a name that starts with weir_. notice names the rest, with the
// statements that drop it.
func DropSlot(ctx context.Context, server Server, slot, publication string) (notice string, err error) {
	server.GiveUp = cmp.Or(server.GiveUp, dropPatience)
	err = inspect(ctx, &changeReader{Server: server, Slot: slot, Publication: cmp.Or(publication, slot)}, "drop the slot "+slot,
		func(ctx context.Context, f *pgFollower) (err error) {
			notice, err = f.dropSlot(ctx)
			return err
		})
	return notice, err
}

func (f *pgFollower) dropSlot(ctx context.Context) (notice string, _ error) {
	const thisSlot = " FROM pg_replication_slots WHERE slot_name = $1 AND database = current_database()"
	rows, err := f.query(ctx, "SELECT EXISTS (SELECT"+thisSlot+"), "+
		"(SELECT COALESCE(obj_description(oid, 'pg_publication'), '') FROM pg_publication WHERE pubname = $2)", f.Slot, f.Publication)
	if err != nil {
		return "", err
	}
	hasSlot, comment := isTrue(rows[0][0]), rows[0][1]
	dropPublication := "DROP PUBLICATION IF EXISTS " + enclose(`"`, f.Publication)
	ownsSlot := strings.HasPrefix(f.Slot, "weir_") || comment != nil && *comment == madeWithSlot+f.Slot
	// A publication with another name than the slot's may serve other slots too.
	ownsPublication := comment != nil && f.Publication == f.Slot && (ownsSlot || *comment == madePublication)
	if hasSlot && !ownsSlot {
		notice = fmt.Sprintf("the replication slot %s of %v was left, since no job is known to have created it. The server retains "+
			"its log until you run: SELECT pg_drop_replication_slot('%[1]s')", f.Slot, f.Server)
		if ownsPublication {
			notice += "; " + dropPublication
		}
		return notice, nil
	}
	_, err = f.query(ctx, "SELECT pg_drop_replication_slot(slot_name)"+thisSlot, f.Slot)
	if err == nil && ownsPublication {
		_, err = f.query(ctx, dropPublication)
	} else if comment != nil && strings.HasPrefix(*comment, madePublication) {
		notice = fmt.Sprintf("the publication %s of %v was left, since other slots may use it. To drop it, run: %s",
			f.Publication, f.Server, dropPublication)
	}
	return notice, err
}

// DropCapture drops the replication slot of a Capture of PostgreSQL that has ended for good, whoever has created that, and its
// publication if a job has. It fails if the slot is being read. report has a line for each of the two, also if it is gone or was left.
func DropCapture(ctx context.Context, c CaptureConfig) (report []string, err error) {
	if c.Server.isMySQL() || c.SnapshotOnly {
		return nil, nil
	} else if !slotName.MatchString(c.Slot) {
		return nil, errSlotName(c.Slot)
	}
	c.Server.GiveUp = cmp.Or(c.Server.GiveUp, dropPatience)
	err = inspect(ctx, c.reader(), "drop the slot "+c.Slot, func(ctx context.Context, f *pgFollower) error {
		const dropSlot = "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = $1 " +
			"AND database = current_database() AND plugin = 'pgoutput'"
		dropped, err := f.query(ctx, dropSlot, f.Slot)
		if err != nil {
			return err
		}
		if len(dropped) > 0 {
			report = []string{"dropped the replication slot " + f.Slot}
		} else if report == nil {
			report = []string{"there is no replication slot " + f.Slot}
		}
		line, err := f.dropPublication(ctx)
		if err == nil {
			report = append(report, line)
		}
		return err
	})
	return report, err
}

// dropPublication drops the publication if a job has created it and no other may use it, and says what it has done.
func (f *pgFollower) dropPublication(ctx context.Context) (string, error) {
	rows, err := f.query(ctx, "SELECT starts_with(obj_description(oid, 'pg_publication'), $2), EXISTS (SELECT FROM pg_replication_slots "+
		"WHERE database = current_database()) FROM pg_publication WHERE pubname = $1", f.Publication, madePublication)
	statement := "DROP PUBLICATION IF EXISTS " + enclose(`"`, f.Publication)
	switch {
	case err != nil:
		return "", err
	case len(rows) == 0:
		return "there is no publication " + f.Publication, nil
	case !isTrue(rows[0][0]):
		return "left the publication " + f.Publication + ", which Weir has not created", nil
	case f.Publication != f.Slot && isTrue(rows[0][1]):
		return "left the publication " + f.Publication + ", which other slots may use; to drop it, run: " + statement, nil
	}
	return "dropped the publication " + f.Publication, f.execute(ctx, statement)
}

// inspect calls work with a follower that is connected and reads no log. It retries temporary errors.
func inspect(ctx context.Context, r *changeReader, what string, work func(context.Context, *pgFollower) error) error {
	f := &pgFollower{follower: newFollower(r, "", &logPosition{})}
	return r.Server.again(ctx, what, func(ctx context.Context) (err error) {
		if f.db, err = f.connect(ctx, false); err != nil {
			return err
		}
		defer f.db.Close(ctx) // the work has ended, and its error is returned
		return work(ctx, f)
	})
}

// checkSlot warns about a slot that retains much of the server's log, or that commits wait for.
//
// Its query also fails once the server begins to shut down, which ends the session. Otherwise the server would wait
// for the next checkpoint to confirm the end of its log.
func (f *pgFollower) checkSlot(ctx context.Context) error {
	rows, err := f.query(ctx, "SELECT "+retainedBytes+", EXISTS (SELECT FROM pg_stat_replication "+
		"WHERE pid = active_pid AND sync_priority > 0) FROM pg_replication_slots WHERE slot_name = $1", f.Slot)
	if err != nil || len(rows) == 0 {
		return err
	}
	if isTrue(rows[0][1]) && !f.synchronous {
		f.ctx.Log.Warn("the server counts this job as a synchronous standby, so commits may wait for the job's checkpoints: "+
			"list the standbys by name in synchronous_standby_names", "slot", f.Slot)
	}
	f.synchronous = isTrue(rows[0][1])
	f.ctx.ReportRetained(int64(toNumber(rows[0][0])))
	f.measured.Store(true)
	switch held := toNumber(rows[0][0]); {
	case held < slotWarning:
		f.warnedAt = 0
	case held >= 2*f.warnedAt:
		f.warnedAt = held
		f.ctx.Log.Warn("a replication slot keeps the server from deleting its log: check that checkpoints complete and that the job keeps up",
			"slot", f.Slot, "bytes", held)
	}
	return nil
}
