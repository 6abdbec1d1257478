package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/rules"
)

// All stages of the planner use these types, so they are declared below it. For their fields and methods, run
// go doc -all github.com/weirstream/weir/sql/internal/contract
type (
	// Settings are those of a session that change what a query means.
	Settings = contract.Settings
	// Rule is the name of an optimizer rule, as in the setting table.optimizer.disabled-rules.
	Rule = contract.Rule
	// IgnoredHint is a hint that has no effect.
	IgnoredHint = contract.IgnoredHint

	// Catalog finds the tables and views that a query names.
	Catalog = contract.Catalog
	// Relation is a table or a view.
	Relation = contract.Relation
	// Connector reads and writes a table.
	Connector = contract.Connector
	// Column is a column as a connector sees it.
	Column = contract.Column
	// Changelog says which kinds of changes a connector emits or accepts.
	Changelog = contract.Changelog

	// Scan describes how a table is read.
	Scan = contract.Scan
	// SharedScan lets tables that read one log have one source.
	SharedScan = contract.SharedScan
	// SharedMember is a table of such a source.
	SharedMember = contract.SharedMember
	// Step makes the rows of a table from the output of other operators of the job.
	Step = contract.Step
	// StepWatermark is the WATERMARK FOR of a table that a Step reads.
	StepWatermark = contract.StepWatermark
	// Lookup finds rows in an external table, for lookup joins.
	Lookup = contract.Lookup
	// RemoteLookup is a Lookup that runs beside the subtask.
	RemoteLookup = contract.RemoteLookup
	// LookupConn is one subtask's connection for a Lookup.
	LookupConn = contract.LookupConn
	// Filter says which rows of a table a job uses. A source may skip the others.
	Filter = contract.Filter
	// Comparison compares a column with a constant.
	Comparison = contract.Comparison
	// RangeTest is a comparison by which a source can skip rows whose minimum and maximum it knows.
	RangeTest = contract.RangeTest
	// MetadataKeyed is a Connector whose primary key includes some metadata.
	MetadataKeyed = contract.MetadataKeyed
	// SourceType is the type that a column of text has in its database.
	SourceType = contract.SourceType
	// AssumedType is the part of a SourceType on which a stored plan depends.
	AssumedType = contract.AssumedType
	// TypeClass says what that text is good for.
	TypeClass = contract.TypeClass
	// Inspector is a Connector that can ask its database about the table.
	Inspector = contract.Inspector
	// Slot is a replication slot.
	Slot = contract.Slot
	// SlotReader is a Connector that reads a Slot.
	SlotReader = contract.SlotReader

	// Write is what an INSERT wants to write.
	Write = contract.Write
	// Sink describes how a table is written.
	Sink = contract.Sink
	// SinkStep passes the rows of an INSERT on to other operators of the job.
	SinkStep = contract.SinkStep
	// Mover says whether an update moves a row to another place in a sink.
	Mover = contract.Mover
	// QueryKeyed is a Connector that takes the query's unique columns as the key of a table without one.
	QueryKeyed = contract.QueryKeyed

	// Statistics describe the rows of a table.
	Statistics = contract.Statistics
	// ColumnStatistics describe the values of a column.
	ColumnStatistics = contract.ColumnStatistics
	// StatisticsReporter is a Connector that can estimate its table.
	StatisticsReporter = contract.StatisticsReporter

	// Function is a function that runs in a worker process.
	Function = contract.Function
	// Process is a function of a whole table.
	Process = contract.Process
	// ProcessInput is the table that a Process is called with.
	ProcessInput = contract.ProcessInput
	// Models is a Catalog that has models.
	Models = contract.Models
	// Model is a model whose definition has been resolved.
	Model = contract.Model

	// Records takes the rows of a query within its job.
	Records = contract.Records
	// EventTime returns the event time of a row of a batch.
	EventTime = contract.EventTime
)

// The kinds of changelogs: inserts only, changes by primary key, and changes with retractions.
const (
	Appends  = contract.Appends
	Upserts  = contract.Upserts
	Retracts = contract.Retracts
)

// The versions of the batch planner. A job keeps the version with which it was submitted.
const (
	BatchV1 = contract.BatchV1
	BatchV2 = contract.BatchV2
	BatchV3 = contract.BatchV3
	BatchV4 = contract.BatchV4

	// NewestBatch is the version of new jobs.
	NewestBatch = contract.NewestBatch
)

// Versions of the streaming planner. A job keeps the version with which it was submitted, because its state depends on it.
const (
	StreamingV1 = contract.StreamingV1
	StreamingV2 = contract.StreamingV2
	StreamingV3 = contract.StreamingV3
	StreamingV4 = contract.StreamingV4

	// NewestStreaming is the version of new jobs.
	NewestStreaming = contract.NewestStreaming
)

// Names of rules. No rule changes the result of a query.
const (
	Decorrelation              = contract.Decorrelation
	ConstantFolding            = contract.ConstantFolding
	CommonFactors              = contract.CommonFactors
	PredicatePushdown          = contract.PredicatePushdown
	NullAwareAntiJoin          = contract.NullAwareAntiJoin
	SemiJoinReduction          = contract.SemiJoinReduction
	JoinReordering             = contract.JoinReordering
	ColumnPruning              = contract.ColumnPruning
	BuildSideSelection         = contract.BuildSideSelection
	DistinctAggregateExpansion = contract.DistinctAggregateExpansion
	TwoPhaseAggregation        = contract.TwoPhaseAggregation
	LimitIntoSort              = contract.LimitIntoSort
)

// Rules returns all rules, in the order in which they run.
func Rules() []Rule { return rules.Names() }

// ParseRules reads a list of rules that commas separate. "all" stands for every rule.
func ParseRules(list string) (named []Rule, _ error) {
	for _, name := range strings.FieldsFunc(strings.ToLower(list), func(r rune) bool { return r == ',' || r == ';' || r == ' ' }) {
		switch {
		case name == "all":
			named = append(named, Rules()...)
		case slices.Contains(Rules(), Rule(name)):
			named = append(named, Rule(name))
		default:
			return nil, fmt.Errorf("there is no rule %q; the rules are %s", name,
				strings.NewReplacer(" ", ", ", "[", "", "]", "").Replace(fmt.Sprint(Rules())))
		}
	}
	return named, nil
}
