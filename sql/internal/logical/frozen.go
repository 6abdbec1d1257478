package logical

// THE STRINGS IN THIS FILE NEVER CHANGE. Running jobs and savepoints find their state by UIDs and state formats that are
// made of them, so another spelling would lose users' state. sql/suite/released pins the results.
//
// They are output only. Other code builds strings from them, but decides by Kind, Op and typed fields:
// TestFrozenStringsAreNotInspected checks that. To add an operator, add a kind with its name and its formats here.
//
// The values that fill the formats must stay the same too: the text and the origin of an expression (origin.go),
// syntax.Digest, and the specs that State.Parameters prints with fmt.

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math"
	"strings"

	"github.com/weirstream/weir/sql/aggregate"
)

// kindNames has the name of each kind, which is Flink's where Flink has the operator.
var kindNames = [numKinds]string{
	KindTableScan:           "TableSourceScan",
	KindStreamScan:          "StreamScan",
	KindValues:              "Values",
	KindSink:                "Sink",
	KindRecords:             "Records",
	KindOutput:              "Output",
	KindAlias:               "Names",
	KindUnion:               "Union",
	KindCalc:                "Calc",
	KindCorrelate:           "Correlate",
	KindExpand:              "Expand",
	KindRuntimeFilter:       "RuntimeFilter",
	KindWatermarkAssigner:   "WatermarkAssigner",
	KindWatermarkDelay:      "WatermarkDelay",
	KindWindowFunction:      "WindowTableFunction",
	KindGroupAggregate:      "GroupAggregate",
	KindLocalGroupAggregate: "LocalGroupAggregate",
	KindWindowAggregate:     "WindowAggregate",
	KindPaneWindowAggregate: "PaneWindowAggregate",
	KindOverAggregate:       "OverAggregate",
	KindDistinct:            "Distinct",
	KindSetOp:               "SetOp",
	KindSingleValue:         "SingleValue",
	KindJoin:                "Join",
	KindIntervalJoin:        "IntervalJoin",
	KindWindowJoin:          "WindowJoin",
	KindTemporalJoin:        "TemporalJoin",
	KindLookupJoin:          "LookupJoin",
	KindRank:                "Rank",
	KindWindowRank:          "WindowRank",
	KindDeduplicate:         "Deduplicate",
	KindSort:                "Sort",
	KindLocalSort:           "LocalSort",
	KindTemporalSort:        "TemporalSort",
	KindMatch:               "Match",
	KindChangelogNormalize:  "ChangelogNormalize",
	KindSinkMaterializer:    "SinkMaterializer",
	KindStabilize:           "Stabilize",
	KindMaterialize:         "Materialize",
	KindFinal:               "Final",
	KindTableChanges:        "TableChanges",
	KindProcess:             "Process",
	KindChangelogFunction:   "ProcessTableFunction",
	KindPredict:             "MLPredictTableFunction",
}

// String returns the operator's name.
func (k Kind) String() string { return kindNames[k] }

// NewCustom returns a node that a program has named itself. It has no columns, and can only be explained.
func NewCustom(name, text string) *Node {
	if name == KindAlias.String() { // EXPLAIN omits it
		return &Node{Kind: KindAlias, Text: text}
	}
	return &Node{Kind: KindCustom, Text: text, Op: &CustomOp{Name: name}}
}

// Formats of Node.Text, with their arguments.
const (
	valuesText      = "%d rows"
	expandText      = "%d groupings"
	groupText       = "groupBy=[%s], select=[%s]" // keys, aggregates
	paneText        = "window=[%s], %s"           // windowText, groupText
	windowText      = "%s(%s)"                    // function, time attribute
	joinText        = "%v, keys=[%s]"             // kind of join, EqualKeysText
	EqualKeysText   = "%s = %s"                   // left keys, right keys
	LookupJoinText  = "%s by %s"                  // table, keys
	UnnestText      = "UNNEST(%s)"                // expression
	NormalizeText   = "key=[%s]"                  // primary key
	LocalSortText   = "limit=[%d]"
	DeletedKeysText = "deleted keys of %s" // source table
	UpsertsText     = "upserts for %s"     // sink table
)

// Formats of State.Description, with their arguments. "tables" is Node.TableList of an input.
const (
	ScanState         = "how far %s was read"                   // table
	sinkState         = "output to %s"                          // table
	TableChangesState = "copy of %s"                            // table
	NormalizeState    = "rows of %s by key"                     // table
	materializeState  = "final rows of %s"                      // tables
	FinalState        = "result of %s"                          // tables
	materializerState = "last row of %s by %s"                  // tables, keys
	StabilizeState    = "non-deterministic columns of %s by %s" // tables, keys
	groupState        = "groups of %s by %s"                    // tables, keys
	sessionState      = "sessions of %s by %s"                  // tables, keys
	OverState         = "rows of %s over %s"                    // tables, keys
	SingleValueState  = "single row of %s by %s"                // tables, keys
	rankState         = "first of %s by %s"                     // tables, keys
	MatchState        = "patterns in %s by %s"                  // tables, keys
	sortState         = "order of %s"                           // tables
	distinctState     = "rows of %s in %s"                      // columns, tables
	SetOpState        = "%s of %s and %s"                       // INTERSECT or EXCEPT, left and right tables
	joinState         = "%s with %s by %s = %s"                 // left and right tables, left and right keys
	TemporalJoinState = "%s with versions of %s by %s = %s"     // left and right tables, left and right keys
	LookupJoinState   = "rows of %s with those found in %s"     // tables, LookupJoinText
	processState      = "state of %s"                           // function
)

// Other fragments.
const (
	// OverParameters ends State.Parameters of an OVER: its RankText, whether the frame counts rows, and its length.
	OverParameters = "%s %v %d"
	// OrderedPartSuffix and FilteredPartSuffix end a PartName, given the origin of the sort key or the condition.
	OrderedPartSuffix  = " ORDER BY %s"
	FilteredPartSuffix = " FILTER (WHERE %s)"
	// queuedColumnsText is Async.Columns, given the origins of the input's columns.
	queuedColumnsText = " of %s"
	// noKeysText is KeyNames of no columns.
	noKeysText = "nothing"
)

func filterText(conditions []string) string {
	return "where=[" + strings.Join(conditions, " AND ") + "]"
}

func projectionText(columns []string) string { return "select=[" + strings.Join(columns, ", ") + "]" }

// joinConditionsText follows joinText if the join has conditions beside its keys.
func joinConditionsText(conditions []string) string { return ", " + filterText(conditions) }

// RankText returns Node.Text of a Top-N or an OVER.
func RankText(in *Node, partition []int, by []Order, offset, end int) string {
	var b strings.Builder
	if len(partition) > 0 {
		fmt.Fprintf(&b, "partitionBy=[%s], ", ColumnNames(in, partition))
	}
	fmt.Fprintf(&b, "orderBy=[%s], rows=[%d", orderText(in, by), offset+1)
	if end < math.MaxInt {
		fmt.Fprintf(&b, "..%d", end)
	}
	b.WriteString("]")
	return b.String()
}

// orderText lists the sort keys of a Top-N or an OVER.
func orderText(in *Node, by []Order) string {
	keys := make([]string, len(by))
	for i, o := range by {
		keys[i] = in.Columns[o.Column].Name
		if o.Desc {
			keys[i] += " DESC"
		}
	}
	return strings.Join(keys, ", ")
}

// PartName returns the name by which an aggregate finds its accumulator: an element of State.Parts. args have the origin
// and the type of each argument.
func PartName(c aggregate.Call, args []string, suffix string) string {
	name := c.Name + "("
	if c.Distinct {
		name += "DISTINCT "
	}
	name += strings.Join(args, ", ")
	if len(args) == 0 {
		name += "*"
	}
	if c.IgnoreNulls {
		name += " IGNORE NULLS"
	}
	if c.OnNull != "" {
		name += " " + c.OnNull + " ON NULL"
	}
	if c.Nested {
		name += " JSON"
	}
	if c.Retract {
		name += " of changes"
	}
	return anyTime.Replace(name + ")" + suffix)
}

// TableList returns the names of the tables upstream of n, separated by commas.
func (n *Node) TableList() string { return strings.Join(n.tables(), ", ") }

// Identity returns the string by which n finds its state, also after the query has changed. For keyed state it consists
// of the kind, the tables upstream, the parameters and the origins of the keys. If the state is whole rows, their
// columns are part of it too, because rows with other columns cannot be read.
//
// batch says that n runs as a batch operator, which cannot restore the state of the streaming one.
func (n *Node) Identity(batch bool) string {
	if !n.HasKeyedState() {
		return n.Kind.String() + "\n" + n.State.Description
	}
	id := n.Kind.String() + "\n" + n.TableList() + "\n" + n.State.Parameters
	if n.State.AtEnd {
		id += ", at the end"
	}
	if batch {
		id += ", batch"
	}
	if n.State.Revised {
		id += ", revised"
	}
	for i, keys := range n.PartitionKeys {
		id += "\n" + Origins(n.Inputs[i], keys)
	}
	if n.StoresRows() {
		id += "\n" + strings.Join(n.storedColumns(), "\n")
	}
	return id
}

// UID returns the UID of n, given its Identity.
func (n *Node) UID(identity string) string {
	if !n.HasState() {
		identity += n.Text
	}
	return n.Kind.String() + "-" + ShortHash(identity)
}

// UIDSuffix tells n apart from other stateful nodes of the same Identity. sinks are the names of the sinks that n feeds.
func (n *Node) UIDSuffix(sinks []string) string {
	return "-" + ShortHash(strings.Join(sinks, "\n")+"\n"+subplanText(n))
}

// StateFormat describes the state of n in a savepoint: one line for its description, one for the sinks that it feeds,
// and one for each part. plan.Compare reads these lines. The result is empty for a stateless node.
func (n *Node) StateFormat(sinks []string) string {
	if !n.HasState() {
		return ""
	}
	parts := n.State.Parts
	if n.StoresRows() {
		parts = n.storedColumns()
	}
	return strings.Join(append([]string{n.State.Description, "for " + strings.Join(sinks, ", ")}, parts...), "\n")
}

// storedColumns returns the name and the type of each column of the inputs of n.
func (n *Node) storedColumns() (all []string) {
	for _, in := range n.Inputs {
		for _, c := range in.Columns {
			name := c.Name
			if strings.HasPrefix(name, "$") { // a generated name
				name = c.Origin()
			}
			all = append(all, name+" "+c.Type.Nullable().String())
		}
	}
	return all
}

// subplanText renders the plan upstream of top. EXPLAIN has a rendering of its own, which may change.
func subplanText(top *Node) string {
	var text strings.Builder
	readers, numbers := CountReaders(top), map[*Node]int{}
	var write func(n *Node, depth int)
	write = func(n *Node, depth int) {
		n = n.SkipAliases()
		if depth > 0 {
			text.WriteString(strings.Repeat("   ", depth-1) + "+- ")
		}
		if k, known := numbers[n]; known {
			fmt.Fprintf(&text, "Reused(step=[%d])\n", k)
			return
		}
		fmt.Fprintf(&text, "%s(%s)", n.Kind, n.Text)
		if readers[n] > 1 {
			numbers[n] = len(numbers) + 1
			fmt.Fprintf(&text, " step=[%d]", numbers[n])
		}
		text.WriteByte('\n')
		for _, in := range n.Inputs {
			write(in, depth+1)
		}
	}
	write(top, 0)
	return text.String()
}

// anyTime removes the precision of TIME from the names of state. All precisions are stored in the same way.
var anyTime = strings.NewReplacer("TIME(1)", "TIME(0)", "TIME(2)", "TIME(0)", "TIME(3)", "TIME(0)")

// shortHashBytes are enough of a hash to tell the nodes of a job apart.
const shortHashBytes = 8

// ShortHash returns the hash by which UIDs and origins abbreviate a string.
func ShortHash(text string) string {
	h := sha256.Sum256([]byte(anyTime.Replace(text)))
	return hex.EncodeToString(h[:shortHashBytes])
}
