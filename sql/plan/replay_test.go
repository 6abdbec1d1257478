package plan_test

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
)

// failsOnce is a sink whose first attempt fails.
type failsOnce struct {
	keyed
	failed atomic.Bool
}

func (f *failsOnce) Write(plan.Write) (*plan.Sink, error) {
	return &plan.Sink{Changelog: plan.Upserts, Sink: f}, nil
}

func (f *failsOnce) Writer(ctx connectors.WriterContext, states [][]byte) (connectors.Writer[column.Batch], error) {
	if !f.failed.Swap(true) {
		return nil, errors.New("the first attempt fails")
	}
	return f.keyed.Writer(ctx, states)
}

// After a restart, a group that did not change is written again, unless that would make it the newest of the sink's key.
func TestUnchangedGroupsAfterARestart(t *testing.T) {
	for keys, rewritten := range map[string]bool{"region": true, "region, shop": false} {
		all, err := parser.Parse("INSERT INTO o SELECT region, MAX(v) FROM a GROUP BY " + keys)
		if err != nil {
			t.Fatal(err)
		}
		c := tables{}
		c.add(t, "CREATE TABLE a (region INT NOT NULL, shop INT, v INT)", "1 1 10\n1 2 20"+strings.Repeat("\n1 1 1", 10*column.BatchRows))
		sink := c.sink(t, "o (region INT "+primary+", v INT)", plan.Sink{})
		c["o"].Connector = &failsOnce{keyed: c["o"].Connector.(keyed)}
		job := plan.NewJob(c, plan.Settings{MiniBatch: true})
		if err := job.Insert(all[0].Statement.(*ast.Insert)); err != nil {
			t.Fatal(err)
		}
		built, err := job.Build("test")
		if err == nil {
			_, err = local.Run(t.Context(), built, local.Config{Parallelism: 1, Restart: new(scheduler.DefaultRestartConfig())})
		}
		if rows := written(sink); err != nil || applied(rows) != "1 20" || (len(rows) > 2) != rewritten {
			t.Errorf("GROUP BY %s: %v, and the sink has got %q", keys, err, rows)
		}
	}
}
