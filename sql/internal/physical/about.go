package physical

import (
	"fmt"
	"strings"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/sql/internal/logical"
)

// maxTitle is the most characters of an operator's title.
const maxTitle = 120

// titleVerbs has the words that precede Node.KeyText in a title. Other kinds of nodes are titled by their name.
var titleVerbs = map[logical.Kind]string{
	logical.KindGroupAggregate:      "aggregate by",
	logical.KindWindowAggregate:     "aggregate by",
	logical.KindLocalGroupAggregate: "pre-aggregate by",
	logical.KindJoin:                "join on",
	logical.KindMultiJoin:           "join on",
	logical.KindRank:                "rank by",
	logical.KindChangelogNormalize:  "latest row by",
}

// about describes n in the terms of its query. Unlike a name, the result is in no metric, savepoint or fingerprint.
func about(n *logical.Node) (a jobgraph.About) {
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
	verb, hasVerb := titleVerbs[n.Kind]
	switch {
	case a.Writes != "":
		a.Title = "write " + a.Writes
	case n.Kind == logical.KindLookupJoin:
		a.Title = "look up " + n.Text
	case a.Reads != "":
		a.Title = "read " + a.Reads
	case n.Kind == logical.KindClockFilter:
		a.Title = "filter in processing time"
	case n.IsFilter():
		a.Title = "filter"
	case n.Kind == logical.KindCalc: // nearly every operator is followed by a projection
	case hasVerb && n.KeyText != "":
		a.Title = verb + " " + n.KeyText
	case n.Kind == logical.KindWindowFunction:
		a.Title = n.Text
	default:
		a.Title = n.Kind.String()
	}
	a.Title = fmt.Sprintf("%.*s", maxTitle, strings.ReplaceAll(a.Title, "default_catalog.default_database.", ""))
	return a
}
