package materialized

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/cdcprogress"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// emptyTable has no rows. Each fetch first calls before, and fails with its error.
func emptyTable(before func(Read) error) *Table {
	fetch := func(_ context.Context, r Read) (string, error) {
		r.Restart()
		if r.Log != nil {
			r.Log.Position = "1-0"
		}
		return "chk-1", before(r)
	}
	return &Table{Names: []string{"n"}, Types: []types.Type{types.Of(types.Int)}, Fetch: fetch}
}

func TestAFollowerThatCannotReadSaysSoInItsCheckpoints(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		failures := make(chan error, 100)
		table := emptyTable(func(Read) error {
			select {
			case err := <-failures:
				return err
			default:
				return nil
			}
		})
		open := func(split connectors.Split) connectors.SplitReader[column.Batch] {
			reader, _ := Stream{table}.source().Reader(connectors.ReaderContext{Wake: func() {}})
			r, err := reader.Open(split)
			if err != nil {
				t.Fatal(err)
			}
			return r
		}
		progressAfter := func(r connectors.SplitReader[column.Batch], seconds int) cdcprogress.Progress {
			for range 100 * seconds {
				time.Sleep(10 * time.Millisecond)
				if _, _, err := r.Poll(1, func(*column.Batch, flow.Time) {}); err != nil {
					t.Fatal(err)
				}
			}
			p, _ := cdcprogress.Of(r.Position())
			return p
		}
		r := open(kit.NewSplit("table", Stream{table}.source().position(false)))
		defer r.Close()
		if p := progressAfter(r, 1); p.Filling || p.Stalled != "" {
			t.Errorf("after the first round: %+v", p)
		}
		for range 10 {
			failures <- errors.New("no place for a scan")
		}
		if p := progressAfter(r, 1); p.Filling || p.Stalled != "no place for a scan" {
			t.Errorf("while reads fail: %+v", p)
		}
		restored := open(connectors.Split{ID: "table", State: r.Position()})
		if p, _ := cdcprogress.Of(restored.Position()); p.Filling {
			t.Error("a restore from a stalled checkpoint makes the table incomplete")
		}
		restored.Close()
		if p := progressAfter(r, 30); p.Stalled != "" {
			t.Errorf("after reads have recovered: %+v", p)
		}
	})
}

func TestASubscriberHearsWhyItWaits(t *testing.T) {
	table := emptyTable(func(r Read) error {
		r.Waiting("its source is reading a snapshot")
		r.Waiting("its source is reading a snapshot")
		return context.Canceled
	})
	var heard []string
	s := Subscription{Table: table, Name: "t", Position: "1-0", Warn: func(text string) { heard = append(heard, text) }}
	s.Run(t.Context(), func(b *column.Batch) error {
		heard = append(heard, b.Columns[opColumn].Texts[0]+" "+b.Columns[positionColumn].Texts[0])
		return nil
	})
	const want = "the subscription waits for materialized table t: its source is reading a snapshot; PROGRESS 1-0; PROGRESS 1-0"
	if got := strings.Join(heard, "; "); got != want {
		t.Errorf("got %q", got)
	}
}
