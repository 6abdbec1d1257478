package leader

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/web"
)

func TestWhichJobsWaitForCheckpoints(t *testing.T) {
	const table = web.TableJobPrefix + "totals"
	for _, c := range []struct {
		name, kinds string // a star marks a transactional sink
		want        bool
	}{
		{"job", "source sink", false}, {"job", "source Calc sink* sink*", true}, {"job", "source sink sink*", false}, {"job", "source", false},
		{"job", "source WatermarkAssigner sink*", false}, {table, "source sink", true}, {table, "source Process sink", false},
	} {
		var nodes []jobgraph.NodeDescription
		var transactional []*jobgraph.Node
		for i, word := range strings.Fields(c.kinds) {
			kind, marked := strings.CutSuffix(word, "*")
			nodes = append(nodes, jobgraph.NodeDescription{UID: strconv.Itoa(i), Kind: kind})
			if marked {
				transactional = append(transactional, &jobgraph.Node{UID: strconv.Itoa(i)})
			}
		}
		if got := waitsForCheckpoints(c.name, nodes, transactional); got != c.want {
			t.Errorf("%s with %s: got %v", c.name, c.kinds, got)
		}
	}
}

func TestPipelinesThatCommitAtCheckpointsWaitLonger(t *testing.T) {
	set, err := settings.Read(settings.Sources{Define: []string{"execution.checkpointing.interval=10s"}})
	if err != nil {
		t.Fatal(err)
	}
	const source = "source: {type: postgres, hostname: 127.0.0.1, username: u, password: p, tables: db.public.t, slot.name: s}\n"
	for sink, want := range map[string]time.Duration{
		"{type: kafka, properties.bootstrap.servers: '127.0.0.1:1'}":                            100 * time.Millisecond,
		"{type: iceberg, catalog.properties.type: hadoop, catalog.properties.warehouse: /lake}": 667 * time.Millisecond,
	} {
		s := &Submission{Job: registry.Job{Name: registry.Pipeline}}
		s.Params = map[string]string{registry.PipelineDefinition: source + "sink: " + sink}
		got, err := latencyBudget(set, s, "copy", nil)
		if err != nil || got != want {
			t.Errorf("%s: %v, want %v: %v", sink, got, want, err)
		}
	}
}
