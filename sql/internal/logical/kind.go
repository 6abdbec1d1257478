package logical

// Kind is the type of a node's operator. The operator's arguments are in Node.Op. Several kinds may share one type of
// Op: the regular, interval and window joins all have a JoinOp. The numbers of the kinds are not stored, and may
// change: UIDs use the names in frozen.go.
type Kind uint8

// The kinds of nodes.
const (
	KindCustom Kind = iota // only appears in EXPLAIN, under a name that its creator chooses

	// Sources and sinks.

	KindTableScan  // reads a table from a connector
	KindStreamScan // reads a stream of the job's non-SQL operators as a table
	KindValues     // emits constant rows
	KindSink       // writes a table or a query's result
	KindRecords    // passes rows to the job's non-SQL operators
	KindOutput     // is the root of a query that is only explained

	// Operators that treat each row by itself.

	KindAlias         // renames columns, and has no operator
	KindUnion         // is UNION ALL, and has no operator
	KindCalc          // is a filter or a projection
	KindCorrelate     // is UNNEST
	KindExpand        // repeats each row for every grouping set
	KindRuntimeFilter // drops rows that a hash join downstream cannot match

	// Event time.

	KindWatermarkAssigner // generates the watermarks of a StreamScan
	KindWatermarkDelay    // holds watermarks back after an interval join
	KindWatermarkClock    // makes processing time the watermark, for the windows that follow
	KindWindowFunction    // is TUMBLE, HOP, CUMULATE or SESSION

	// Aggregations and set operations.

	KindGroupAggregate      // is GROUP BY without windows
	KindLocalGroupAggregate // is the first phase of a two-phase aggregation
	KindWindowAggregate     // is GROUP BY with windows
	KindPaneWindowAggregate // is GROUP BY with windows that are merged from shared panes (Flink's slices)
	KindOverAggregate       // is OVER
	KindDistinct            // is DISTINCT
	KindSetOp               // is INTERSECT or EXCEPT
	KindSingleValue         // checks that a scalar subquery has at most one row

	// Joins.

	KindJoin         // is a regular join: time does not bound its state
	KindMultiJoin    // runs several regular joins; only package physical creates it
	KindIntervalJoin // joins rows whose times are close
	KindWindowJoin   // joins rows of equal windows
	KindTemporalJoin // joins with the versions of a table
	KindLookupJoin   // looks rows up in an external table

	// Ranking, sorting and patterns.

	KindRank         // is Top-N
	KindWindowRank   // is Top-N per window
	KindDeduplicate  // keeps the first or last row of a key
	KindSort         // is ORDER BY or LIMIT in batch mode
	KindLocalSort    // applies a LIMIT in each subtask, before a Sort
	KindTemporalSort // sorts a stream by a time attribute
	KindMatch        // is MATCH_RECOGNIZE

	// Changelogs.

	KindChangelogNormalize // turns upserts into a changelog with retractions
	KindSinkMaterializer   // chooses the row of each key for an upsert sink
	KindStabilize          // makes a retraction repeat the non-deterministic values of its insert
	KindMaterialize        // emits the final rows of a changelog, in batch mode
	KindFinal              // is KindMaterialize in one subtask, for a query's result
	KindClockFilter        // is a filter on the current time, whose rows enter and leave as that passes
	KindTableChanges       // derives the changelog of a materialized table

	// Table functions.

	KindProcess           // calls a user's process table function
	KindChangelogFunction // is TO_CHANGELOG or FROM_CHANGELOG
	KindPredict           // is ML_PREDICT

	numKinds
)

// IsAggregate reports whether k is a GROUP BY of any form, or an OVER.
func (k Kind) IsAggregate() bool {
	return k == KindGroupAggregate || k == KindLocalGroupAggregate || k == KindOverAggregate || k.IsWindowAggregate()
}

// IsWindowAggregate reports whether k is a GROUP BY with windows.
func (k Kind) IsWindowAggregate() bool {
	return k == KindWindowAggregate || k == KindPaneWindowAggregate
}

// RestoresParts reports whether a node of kind k stores one accumulator for each aggregate (State.Parts). After
// the query has changed, it restores the aggregates that remain, and starts new ones empty.
func (k Kind) RestoresParts() bool { return k == KindGroupAggregate || k.IsWindowAggregate() }
