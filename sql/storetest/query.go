package storetest

import (
	"context"
	"strings"

	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/stream"
)

// Query returns the job of a script and, unless it is empty, of a query with one column of type STRING that is never
// NULL. The job's Build reports a mistake in either. It does not use package sql, which links all connectors.
func Query(script, query string) (*stream.Job, Result) {
	job, result := stream.NewJob("test"), Result{memory.Collect[change]()}
	s := session.New(session.Config{Store: catalog.NewMemory(), Into: job})
	err := s.Run(context.Background(), script)
	if err == nil && query != "" {
		var step *jobgraph.Node
		step, err = s.Records(query, "", plan.Records{
			Columns: []plan.Column{{Name: "line", Type: types.Of(types.Varchar)}}, Single: true, Changes: true,
			Describe: func(int) string { return "the line" },
			Make:     func(plan.EventTime) operators.Operator { return new(toChanges) },
			Options:  func(*jobgraph.Node) {},
		})
		if err == nil {
			stream.FromStep[change](job, step, 0).To(result.changes)
		}
	}
	if err != nil {
		job = stream.NewJob("test")
		job.Graph().AddNode(&jobgraph.Node{
			Kind: "sink", Name: "sql", UID: "mistake", Check: func() error { return err }, New: func() operators.Operator { return nil },
		})
	}
	return job, result
}

// change adds a line to a Result, or retracts it.
type change struct {
	Line     string
	Retracts bool
}

// toChanges converts the rows of Query.
type toChanges struct {
	operators.Stateless
	in  operators.Input[column.Batch]
	out operators.Output[change]
}

// Ports implements operators.Operator.
func (o *toChanges) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *toChanges) Open(*operators.Context) error {
	next := o.out.Next()
	o.in.Record = func(b *column.Batch, _ flow.Time) {
		for _, row := range b.Selected() {
			next(&change{strings.Clone(b.Columns[0].Texts[row]), b.Op(int(row)).Retracts()}, flow.MinTime)
		}
	}
	return nil
}
