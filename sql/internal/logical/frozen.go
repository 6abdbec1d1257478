package logical

// THE STRINGS IN THIS FILE NEVER CHANGE. Running jobs and savepoints find their state by UIDs and state formats that are
// made of them, so another spelling would lose users' state. sql/suite/released pins the results.
//
// The file has three parts: the names of operators, the fmt formats from which the planner builds Node.Text and
// Node.State, and the functions that combine those strings into a UID. For example, in SELECT k, COUNT(*) FROM t GROUP
// BY k the aggregation has the name "GroupAggregate" and the state "groups of t by k". Its UID is that name, a hyphen,
// and a hash of its Identity.
//
// The strings are output only. The planner never compares or searches them, but decides by Kind, Op and typed fields;
// TestFrozenStringsAreNotInspected checks that. To add an operator, add a kind with its name and its formats here.
//
// The values that fill the formats must stay the same too: the text and the origin of an expression (origin.go),
// the result of syntax.Digest, and the structs of operator arguments that fmt prints into State.Parameters.

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math"
	"strings"

	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/exec/opspec"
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
	KindWatermarkClock:      "WatermarkClock",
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
	KindMultiJoin:           "MultiJoin",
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
	KindClockFilter:         "ClockFilter",
	KindTableChanges:        "TableChanges",
	KindProcess:             "Process",
	KindChangelogFunction:   "ProcessTableFunction",
	KindPredict:             "MLPredictTableFunction",
}

// String returns the operator's name.
func (k Kind) String() string { return kindNames[k] }

// NewCustom returns a node with an operator name that the caller chooses. It has no columns and cannot run: it only
// appears in EXPLAIN.
func NewCustom(name, text string) *Node {
	if name == KindAlias.String() { // the name of an alias yields a real alias, which EXPLAIN omits
		return &Node{Kind: KindAlias, Text: text}
	}
	return &Node{Kind: KindCustom, Text: text, Op: &CustomOp{Name: name}}
}

// Formats of Node.Text, the operator's arguments as EXPLAIN shows them. The comments list the values that fill them.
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

// Formats of State.Description. The comments list the values that fill them; "tables" are the names of all tables
// upstream of an input.
const (
	ScanState         = "how far %s was read"                   // table
	sinkState         = "output to %s"                          // table
	TableChangesState = "copy of %s"                            // table
	clockFilterState  = "rows of %s until they leave a filter"  // tables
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
	MultiJoinState    = "join of %s by %s"                      // tables, EqualKeysText of each join
	TemporalJoinState = "%s with versions of %s by %s = %s"     // left and right tables, left and right keys
	LookupJoinState   = "rows of %s with those found in %s"     // tables, LookupJoinText
	processState      = "state of %s"                           // function
)

// Other fragments.
const (
	// OverParameters is the last part of an OVER's State.Parameters, after the names of its aggregates. Its values are
	// the node's Text, whether the frame is ROWS and not RANGE, and how far the frame reaches back.
	OverParameters = "%s %v %d"
	// MultiJoinParameters is a line of State.Parameters for each input of a multi-way join. Its values are the fields
	// Parent, ParentKeys, Outer and Unique of opspec.MultiJoinInput.
	MultiJoinParameters = "%d %v %v %v"
	// OrderedPartSuffix and FilteredPartSuffix form the suffix argument of PartName, for an aggregate with ORDER BY or
	// FILTER. Their value is the origin of the sort key or of the condition.
	OrderedPartSuffix  = " ORDER BY %s"
	FilteredPartSuffix = " FILTER (WHERE %s)"
	// InsertOnlyPartSuffix follows the name of an aggregate that a rule has moved to an input without retractions.
	InsertOnlyPartSuffix = " before retractions"
	// queuedColumnsText identifies the columns of the rows that an asynchronous operator has queued (Async.Columns). Its
	// value is the origins of the input's columns.
	queuedColumnsText = " of %s"
	// noKeysText stands for an empty list of keys, as in "groups of t by nothing".
	noKeysText = "nothing"
)

func filterText(conditions []string) string {
	return "where=[" + strings.Join(conditions, " AND ") + "]"
}

func projectionText(columns []string) string { return "select=[" + strings.Join(columns, ", ") + "]" }

// joinConditionsText follows joinText if the join has conditions beside its keys.
func joinConditionsText(conditions []string) string { return ", " + filterText(conditions) }

// RankText returns Node.Text of a Top-N or an OVER. The node keeps the ranks from offset+1 to end; end is math.MaxInt
// if there is no upper bound.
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
func orderText(in *Node, by []Order) string { return strings.Join(orderNames(in, by), ", ") }

func orderNames(in *Node, by []Order) []string {
	keys := make([]string, len(by))
	for i, o := range by {
		keys[i] = in.Columns[o.Column].Name
		if o.Desc {
			keys[i] += " DESC"
		}
	}
	return keys
}

// PartName returns the name under which the accumulator of an aggregate is stored, as an element of State.Parts. It
// looks like the call, such as "COUNT(*)", and includes each option that changes the accumulator. args have the origin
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
	if c.Nested { // the last argument is already JSON
		name += " JSON"
	}
	if c.Retract { // the accumulator supports retractions
		name += " of changes"
	}
	return withoutTimePrecision.Replace(name + ")" + suffix)
}

// MarkReordered gives a join that a rule has created another UID than any written join. A savepoint of the written joins
// thus selects their plan.
func (n *Node) MarkReordered() { n.State.Parameters += ", reordered" }

// MarkSplit does the same for the two halves of an aggregation that a rule has split around a join. The final half passes the joins
// between the two. It must start empty whenever they do, or it would add the partial results again.
func (n *Node) MarkSplit(joins []*Node) {
	n.State.Parameters += ", split"
	for _, join := range joins {
		n.State.Parameters += " " + ShortHash(join.Identity(false))
	}
}

// markClocked gives an operator whose watermarks come from a clock its own UID. The state of another has a watermark of event time, which
// may be ahead of the clock.
func (n *Node) markClocked() { n.State.Parameters += ", clocked" }

// windowDigest is the Digest of a window. Materialized tables store a hash of it, so it lists the fields that it had in release 0.5.
func windowDigest(s *opspec.WindowSpec) string {
	return fmt.Sprintf("{%v %v %d %d %d %d %v %v}", s.Kind, s.Types, s.Rowtime, s.Size, s.Step, s.Offset, s.Partition, s.Zone)
}

// TableList returns the names of the tables upstream of n, separated by commas.
func (n *Node) TableList() string { return strings.Join(n.tables(), ", ") }

// Identity returns the string that is hashed into the UID of n. It has only what must stay the same for the state to be
// usable, so that n still finds its state after other parts of the query have changed. For keyed state that is the
// kind, the tables upstream, the parameters and the origins of the keys. If the state is whole rows, their columns are
// included too, because rows with other columns cannot be read.
//
// batch says that n runs as a batch operator, which cannot restore the state of the streaming one.
func (n *Node) Identity(batch bool) string {
	if !n.HasKeyedState() {
		return n.Kind.String() + "\n" + n.State.Description
	}
	id := n.Kind.String() + "\n" + n.TableList() + "\n" + n.State.Parameters
	if n.State.AtEnd { // the operator emits only final rows, and stores other state than one that emits updates
		id += ", at the end"
	}
	if batch {
		id += ", batch"
	}
	if n.State.Revised { // older releases stored wrong rows for this node, which must not be restored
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

// UID returns the UID of n, given its Identity. The Identity of a stateless node has only its kind, so its Text is
// added.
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
// and one for each stored aggregate or column. plan.Compare reads these lines, to tell users what a changed query can
// restore. The result is empty for a stateless node.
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
			all = append(all, c.StoredName()+" "+c.Type.Nullable().String())
		}
	}
	return all
}

// subplanText renders the plan upstream of top as an indented tree. A node with several readers is printed once, with a
// number (step=[1]), and referred to as Reused(step=[1]) after that. EXPLAIN has a rendering of its own, which may
// change.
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

// withoutTimePrecision rewrites TIME(1) to TIME(3) as TIME(0). All precisions are stored in the same way, so a change
// of precision must not change a UID or the name of an accumulator.
var withoutTimePrecision = strings.NewReplacer("TIME(1)", "TIME(0)", "TIME(2)", "TIME(0)", "TIME(3)", "TIME(0)")

// shortHashBytes are enough of a hash to tell the nodes of a job apart.
const shortHashBytes = 8

// ShortHash returns the hash by which UIDs and origins abbreviate a string.
func ShortHash(text string) string {
	h := sha256.Sum256([]byte(withoutTimePrecision.Replace(text)))
	return hex.EncodeToString(h[:shortHashBytes])
}
