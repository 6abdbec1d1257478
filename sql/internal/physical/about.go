package physical

import (
	"fmt"
	"strings"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/sql/internal/logical"
)

// maxTitle is the most characters of an operator's title.
const maxTitle = 120

// titles has a verb for each kind of node, and the attribute of its text that follows. Other kinds keep their name.
var titles = map[string]struct{ verb, attribute string }{
	"GroupAggregate": {"aggregate by", "groupBy"}, "WindowAggregate": {"aggregate by", "groupBy"},
	"LocalGroupAggregate": {"pre-aggregate by", "groupBy"}, "Join": {"join on", "keys"}, "Rank": {"rank by", "orderBy"},
	"ChangelogNormalize": {"latest row by", "key"},
}

// about describes n in the terms of its query. Unlike a name, the result is in no metric, savepoint or fingerprint.
func about(n *logical.Node) (a jobgraph.About) {
	attribute := func(name string) string {
		_, rest, _ := strings.Cut(n.Text, name+"=[")
		value, _, more := strings.Cut(rest, "], ")
		if !more {
			value = strings.TrimSuffix(value, "]")
		}
		return value
	}
	switch op := n.Op.(type) {
	case *logical.ScanOp:
		a.Reads = strings.Join(op.Relation.Path, ".")
	case *logical.LookupJoinOp:
		a.Reads = op.Name
	case *logical.SinkOp:
		if op.Table {
			a.Writes = n.Text
		}
	}
	switch t, known := titles[n.Kind]; {
	case a.Writes != "":
		a.Title = "write " + a.Writes
	case n.Kind == "LookupJoin":
		a.Title = "look up " + n.Text
	case a.Reads != "":
		a.Title = "read " + a.Reads
	case n.Kind == "Calc" && attribute("where") != "":
		a.Title = "filter"
	case n.Kind == "Calc": // nearly every operator is followed by a projection
	case known && attribute(t.attribute) != "":
		a.Title = t.verb + " " + attribute(t.attribute)
	case n.Kind == "WindowTableFunction":
		a.Title = n.Text
	default:
		a.Title = n.Kind
	}
	a.Title = fmt.Sprintf("%.*s", maxTitle, strings.ReplaceAll(a.Title, "default_catalog.default_database.", ""))
	return a
}
