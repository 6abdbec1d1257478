package database_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/wait"
)

// replica applies the changes of a source by key, as a job with checkpoints would.
type replica struct {
	t           *testing.T
	reader      connectors.Reader[database.Change]
	open        connectors.SplitReader[database.Change]
	split       connectors.Split // of the checkpoint
	rows, saved map[string]string
	last        database.Change
	history     []string // all rows that have arrived
	byTable     bool     // the keys of rows start with the name of their table
	log         lockedBuffer
}

func newReplica(t *testing.T, c database.ChangesConfig) *replica {
	src := database.Changes(c)
	splits, err := connectortest.Splits(src)
	if err != nil {
		t.Fatal(err)
	}
	r := &replica{t: t, split: splits[0], saved: map[string]string{}}
	r.reconfigure(c)
	t.Cleanup(func() { r.open.Close() })
	return r
}

// reconfigure restores the last checkpoint with another configuration.
func (r *replica) reconfigure(c database.ChangesConfig) {
	r.byTable = c.Table == ""
	r.reader, _ = database.Changes(c).Reader(connectors.ReaderContext{
		Wake: func() {}, Reject: func(x connectors.Reject) error { return errors.New(x.Reason) },
		Log: slog.New(slog.NewTextHandler(&r.log, nil)), CheckpointInterval: time.Second,
	})
	r.restore()
}

func (r *replica) restore() {
	if r.open != nil {
		r.open.Close()
	}
	r.open, _ = r.reader.Open(r.split)
	r.rows = maps.Clone(r.saved)
}

func (r *replica) checkpoint() {
	r.split.State, r.saved = r.open.Position(), maps.Clone(r.rows)
	r.reader.(connectors.Acknowledged).Completed(1, []connectors.Split{r.split})
}

// until reads until done holds, which is told how many changes have come, or until the source fails with these words.
func (r *replica) until(done func(n int) bool, fails string) {
	r.t.Helper()
	n := 0
	var failure error
	read := func(c *database.Change, _ flow.Time) {
		n++
		r.apply(c)
	}
	err := wait.Within(*changesPatience, func() error {
		for failure == nil && (done == nil || !done(n)) {
			var status connectors.Status
			status, _, failure = r.open.Poll(1, read)
			if failure == nil && status == connectors.Idle {
				return errors.New("no further change comes")
			}
		}
		return nil
	})
	if err != nil || failure != nil && (fails == "" || !strings.Contains(failure.Error(), fails)) {
		r.t.Fatalf("after %d changes: %v; expected %q; the rows are %.300s", n, errors.Join(err, failure), fails, fmt.Sprint(r.rows))
	}
}

func (r *replica) apply(c *database.Change) {
	r.last = *c
	key := orNull(c.Values[0])
	if r.byTable {
		key = c.Table + ":" + key
	}
	if c.Deleted {
		delete(r.rows, key)
		return
	}
	r.rows[key] = fmt.Sprint(key, " ", orNull(c.Values[1]), "/", len(orNull(c.Values[2])))
	r.history = append(r.history, r.rows[key])
}

// The table changes while it is copied and followed, the job fails again and again, and the server once.
func TestChanges(t *testing.T) {
	s := postgres(t)
	s.exec(`CREATE TABLE "Items" (id INT PRIMARY KEY, n INT, note TEXT); ALTER TABLE "Items" ALTER note SET STORAGE EXTERNAL`)
	s.exec(`INSERT INTO "Items" SELECT i, 0, repeat('x', CASE WHEN i % 20 = 0 THEN 9000 ELSE i % 2 END) FROM generate_series(1, 5000) i`)
	config := database.ChangesConfig{Server: s.config, Table: "public.Items", Columns: []string{"id", "n", "note"}, Key: []string{"n"}, Slot: "items"}
	newReplica(t, config).until(nil, `identifies its rows by ["id"]`)
	config.Key = []string{"id"}
	r, rng := newReplica(t, config), rand.New(rand.NewPCG(1, 2))
	r.until(func(n int) bool { return n > 0 }, "")
	r.checkpoint()
	first := r.split
	for round := range 24 {
		// Each round makes more changes than it reads, once the table is copied.
		s.exec(fmt.Sprintf(`UPDATE "Items" SET n = n + 1 WHERE abs(id) %% 7 = %d; DELETE FROM "Items" WHERE id %% 500 = %d;
			UPDATE "Items" SET id = -id WHERE id %% 100 = %d; INSERT INTO "Items" VALUES (%d, 0, '')`, rng.IntN(7), rng.IntN(500), 10*rng.IntN(10), 6000+round))
		r.until(func(n int) bool { return n >= 450 }, "")
		if round%3 != 0 {
			r.checkpoint()
		}
		if round%2 == 0 {
			r.restore()
		}
		switch round {
		case 12:
			s.exec(`ALTER TABLE "Items" REPLICA IDENTITY FULL`)
		case 21:
			s.Kill()
			s.Start()
		}
	}
	s.exec(`INSERT INTO "Items" VALUES (0, 0, '')`)
	r.until(func(int) bool { return r.rows["0"] != "" }, "")
	want := s.list(`SELECT id, n || '/' || length(note) FROM "Items"`)
	if slices.Sort(want); !slices.Equal(slices.Sorted(maps.Values(r.rows)), want) {
		t.Fatalf("the %d rows of the replica are not the %d of the table", len(r.rows), len(want))
	}

	r.checkpoint()
	var at struct{ LSN uint64 }
	json.Unmarshal(r.split.State, &at)
	r.until(func(int) bool {
		return len(s.list(fmt.Sprint("SELECT 1, 1 FROM pg_replication_slots WHERE confirmed_flush_lsn - '0/0' = ", at.LSN))) > 0
	}, "")
	s.exec(`TRUNCATE "Items"`)
	r.until(nil, "truncated")
	r.split = first
	r.restore()
	r.until(nil, "has discarded changes")
}
