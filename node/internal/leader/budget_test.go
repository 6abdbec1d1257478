package leader

import (
	"strconv"
	"strings"
	"testing"

	"github.com/weirstream/weir/jobgraph"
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
