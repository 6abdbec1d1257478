package physical

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/sql/internal/logical"
)

const (
	// maxTitle is the most characters of an operator's title.
	maxTitle = 120
	// maxTitleNames is the most tables or columns that a title lists.
	maxTitleNames = 4
)

// wording is the title of a kind of operator: a verb, then a preposition and the operator's subject, if it has one.
type wording struct {
	verb, preposition string
	subject           func(n *logical.Node) string
	minor             bool // jobgraph.About.Minor
}

// wordings has each kind of node that becomes an operator.
var wordings = map[logical.Kind]wording{
	logical.KindTableScan:           {"read", "", plainText, false},
	logical.KindStreamScan:          {"read", "", plainText, false},
	logical.KindValues:              {"values", "", nil, false},
	logical.KindSink:                {"write", "", plainText, false},
	logical.KindRecords:             {"convert to a stream", "", nil, false},
	logical.KindCalc:                {"select", "", selectedColumns, true},
	logical.KindCorrelate:           {"expand rows", "of", tablesRead, false},
	logical.KindExpand:              {"grouping sets", "", nil, true},
	logical.KindRuntimeFilter:       {"runtime filter", "", nil, true},
	logical.KindWatermarkAssigner:   {"watermarks", "of", tablesRead, true},
	logical.KindWatermarkDelay:      {"delay watermarks", "", nil, true},
	logical.KindWatermarkClock:      {"watermarks from the clock", "", nil, true},
	logical.KindWindowFunction:      {"", "", plainText, false},
	logical.KindGroupAggregate:      {"aggregate", "by", groupedColumns, false},
	logical.KindLocalGroupAggregate: {"pre-aggregate", "by", groupedColumns, false},
	logical.KindWindowAggregate:     {"aggregate windows", "by", groupedColumns, false},
	logical.KindPaneWindowAggregate: {"aggregate windows", "by", groupedColumns, false},
	logical.KindOverAggregate:       {"OVER window", "by", partitionColumns, false},
	logical.KindDistinct:            {"distinct", "", selectedColumns, false},
	logical.KindSetOp:               {"set operation", "on", tablesRead, false},
	logical.KindSingleValue:         {"scalar subquery", "on", tablesRead, false},
	logical.KindJoin:                {"join", "of", tablesJoined, false},
	logical.KindMultiJoin:           {"join", "of", tablesJoined, false},
	logical.KindIntervalJoin:        {"interval join", "of", tablesJoined, false},
	logical.KindWindowJoin:          {"window join", "of", tablesJoined, false},
	logical.KindTemporalJoin:        {"temporal join", "of", tablesJoined, false},
	logical.KindLookupJoin:          {"look up", "", plainText, false},
	logical.KindRank:                {"rank", "by", sortKeys, false},
	logical.KindWindowRank:          {"rank windows", "by", sortKeys, false},
	logical.KindDeduplicate:         {"deduplicate", "by", partitionColumns, false},
	logical.KindSort:                {"sort", "", tablesRead, false},
	logical.KindLocalSort:           {"pre-sort", "", tablesRead, false},
	logical.KindTemporalSort:        {"sort by time", "", nil, false},
	logical.KindMatch:               {"match pattern", "in", tablesRead, false},
	logical.KindChangelogNormalize:  {"latest rows", "of", tablesRead, false},
	logical.KindSinkMaterializer:    {"latest row", "by", partitionColumns, false},
	logical.KindStabilize:           {"keep non-deterministic values", "", nil, false},
	logical.KindMaterialize:         {"final rows", "", nil, false},
	logical.KindFinal:               {"final rows", "", nil, false},
	logical.KindClockFilter:         {"filter in processing time", "", nil, false},
	logical.KindTableChanges:        {"changes", "of", tablesRead, false},
	logical.KindProcess:             {"call", "", plainText, false},
	logical.KindChangelogFunction:   {"convert the changelog", "of", tablesRead, false},
	logical.KindPredict:             {"predict", "for", tablesRead, false},
}

// about describes n in the terms of its query. Unlike a name, the result is in no metric or fingerprint.
func about(n *logical.Node) jobgraph.About {
	if n.IsFilter() {
		return wording{"filter", "on", filteredColumns, false}.about(n)
	}
	a := wordings[n.Kind].about(n)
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
	return a
}

func (w wording) about(n *logical.Node) jobgraph.About {
	title, subject := w.verb, ""
	if w.subject != nil {
		subject = strings.ReplaceAll(w.subject(n), "default_catalog.default_database.", "")
	}
	if subject != "" {
		title = strings.TrimSpace(strings.TrimSpace(w.verb+" "+w.preposition) + " " + subject)
	}
	return jobgraph.About{Title: fmt.Sprintf("%.*s", maxTitle, cmp.Or(title, n.Name())), Minor: w.minor}
}

func plainText(n *logical.Node) string {
	if scan := n.Scan(); scan != nil {
		return strings.Join(scan.Relation.Path, ".")
	}
	return n.Text
}

func sortKeys(n *logical.Node) string { return columnList(n.ShownKeys) }

// groupedColumns leaves out the bounds of a window, which the verb implies.
func groupedColumns(n *logical.Node) string {
	return columnList(slices.DeleteFunc(slices.Clone(n.ShownKeys), func(key string) bool {
		return n.Kind.IsWindowAggregate() && slices.Contains([]string{"window_start", "window_end", "window_time"}, key)
	}))
}

func selectedColumns(n *logical.Node) string { return columnsAt(n, logical.UpTo(len(n.Columns))) }

func filteredColumns(n *logical.Node) string { return columnsAt(n.Inputs[0], n.Reads()) }

func partitionColumns(n *logical.Node) string {
	if len(n.PartitionKeys) == 0 {
		return ""
	}
	return columnsAt(n.Inputs[0], n.PartitionKeys[0])
}

func columnsAt(n *logical.Node, positions []int) string {
	var names []string
	for i := range n.Columns {
		if slices.Contains(positions, i) {
			names = append(names, n.Columns[i].Name)
		}
	}
	return columnList(names)
}

// columnList joins the first names. An ellipsis stands for the others, and for those that the planner has made up.
func columnList(all []string) string {
	names := slices.DeleteFunc(slices.Clone(all), func(name string) bool {
		return name == "" || strings.HasPrefix(name, "$") || strings.HasPrefix(name, "EXPR$")
	})
	names = names[:min(len(names), maxTitleNames)]
	if len(names) > 0 && len(names) < len(all) {
		names = append(names, "…")
	}
	return strings.Join(names, ", ")
}

// tablesBelow returns the tables upstream of n, each once, from left to right.
func tablesBelow(n *logical.Node) (names []string) {
	for _, up := range logical.InputsFirst(n) {
		name := plainText(up)
		if up.Kind == logical.KindValues {
			name = "values"
		}
		if len(up.Inputs) == 0 && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

func tablesRead(n *logical.Node) string { return tableList(tablesBelow(n)) }

func tablesJoined(n *logical.Node) string {
	names := tablesBelow(n)
	if len(names) == 1 {
		return names[0] + " with itself"
	}
	return tableList(names)
}

// tableList keeps the last name of a long list, because that tells the joins of a chain apart.
func tableList(names []string) string {
	last := len(names) - 1
	switch {
	case last < 1:
		return strings.Join(names, "")
	case last >= maxTitleNames:
		return fmt.Sprintf("%s, %d other tables and %s", names[0], last-1, names[last])
	}
	return strings.Join(names[:last], ", ") + " and " + names[last]
}
