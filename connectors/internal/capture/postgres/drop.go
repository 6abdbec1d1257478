package postgres

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// This file drops a job's replication slot and publication. DropOwnSlot spares a slot that no job is known to have created, while
// DropAnySlot does not. The evidence is the slot's prefix "weir_", or the comment that createPublication has put on the publication.

// dropPatience is how long DropSlot waits for the server, and for the job that has just ended to release the slot.
const dropPatience = 15 * time.Second

// DropOwnSlot implements database.DropSlot.
func DropOwnSlot(ctx context.Context, r *capture.Reader) (notice string, err error) {
	r.Server.GiveUp = cmp.Or(r.Server.GiveUp, dropPatience)
	err = inspect(ctx, r, "drop the slot "+r.Slot, func(ctx context.Context, f *follower) (err error) {
		notice, err = f.dropSlot(ctx)
		return err
	})
	return notice, err
}

func (f *follower) dropSlot(ctx context.Context) (notice string, _ error) {
	const thisSlot = " FROM pg_replication_slots WHERE slot_name = $1 AND database = current_database()"
	const thisPublication = " FROM pg_publication WHERE pubname = $2"
	rows, err := f.query(ctx, "SELECT EXISTS (SELECT"+thisSlot+"), "+
		"(SELECT COALESCE(obj_description(oid, 'pg_publication'), '')"+thisPublication+"), "+
		"(SELECT pg_get_userbyid(pubowner) = current_user"+thisPublication+")", f.Slot, f.Publication)
	if err != nil {
		return "", err
	}
	hasSlot, comment := isTrue(rows[0][0]), rows[0][1]
	dropPublication := "DROP PUBLICATION IF EXISTS " + dbserver.Enclose(`"`, f.Publication)
	ownsSlot := strings.HasPrefix(f.Slot, "weir_") || comment != nil && *comment == madeWithSlot+f.Slot
	// A publication with another name than the slot's may serve other slots too. One that another role has created is not Weir's,
	// unless it has the comment. Release 0.4 wrote no comments.
	created := comment != nil && (strings.HasPrefix(*comment, madePublication) || isTrue(rows[0][2]))
	ownsPublication := created && f.Publication == f.Slot && (ownsSlot || *comment == madePublication)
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

// DropAnySlot implements database.DropCapture.
func DropAnySlot(ctx context.Context, r *capture.Reader) (report []string, err error) {
	r.Server.GiveUp = cmp.Or(r.Server.GiveUp, dropPatience)
	err = inspect(ctx, r, "drop the slot "+r.Slot, func(ctx context.Context, f *follower) error {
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
func (f *follower) dropPublication(ctx context.Context) (string, error) {
	rows, err := f.query(ctx, "SELECT starts_with(obj_description(oid, 'pg_publication'), $2), EXISTS (SELECT FROM pg_replication_slots "+
		"WHERE database = current_database()) FROM pg_publication WHERE pubname = $1", f.Publication, madePublication)
	statement := "DROP PUBLICATION IF EXISTS " + dbserver.Enclose(`"`, f.Publication)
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
