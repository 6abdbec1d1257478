package exec

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/types"
)

// Description names the columns in the state of a step. It goes into each snapshot as JSON, so that DecodeState needs no query. A restore
// does not read it.
type Description struct {
	Key []Named `json:"key"`
	// Rows has the columns of the rows that are kept, for each input.
	Rows       [][]Named        `json:"rows,omitempty"`
	Aggregates []NamedAggregate `json:"aggregates,omitempty"`
}

// Named is a column, with its type as SQL writes it.
type Named struct {
	Name string `json:"name"`
	Type string `json:"type"`
}

// NamedAggregate is a call of an aggregate function. Args stands for those of Call.
type NamedAggregate struct {
	Text string         `json:"text"`
	Call aggregate.Call `json:"call"`
	Args []Named        `json:"args,omitempty"`
}

// The section of a Description: see inspect.DescriptionState.
const (
	descriptionState  = "description"
	descriptionFormat = "sql1"
)

// Describe has an operator of this package write a description into its snapshots, and returns the operator.
func Describe(op operators.Operator, d Description) operators.Operator {
	if _, ports := op.Ports(); len(ports) > 0 {
		if out, ok := ports[0].(*Out); ok {
			out.description, _ = json.Marshal(d) // of texts and flags
		}
	}
	return op
}

// writable mends the types of empty constants, which the parser does not take.
var writable = strings.NewReplacer("CHAR(0)", "CHAR(1)", "BINARY(0)", "BINARY(1)")

// NameOf describes a column.
func NameOf(name string, t types.Type) Named { return Named{name, writable.Replace(t.String())} }

// typesOfNamed reads the types of columns.
func typesOfNamed(columns []Named) ([]types.Type, error) {
	ts := make([]types.Type, len(columns))
	for i, c := range columns {
		var err error
		if ts[i], err = parser.Type(c.Type); err != nil {
			return nil, fmt.Errorf("column %s: %w", c.Name, err)
		}
	}
	return ts, nil
}

// aggregate makes what reads the accumulator of a call.
func (a NamedAggregate) aggregate() (spec Aggregate, err error) {
	switch a.Call.Name {
	case "ROW_NUMBER":
		return Aggregate{New: NewRowNumber}, nil
	case "RANK", "DENSE_RANK":
		return Aggregate{New: NewRanking(nil, false)}, nil
	case "LAG", "LEAD":
		return Aggregate{New: NewLag(types.Type{}, 0)}, nil
	}
	if a.Call.Args, err = typesOfNamed(a.Args); err == nil {
		spec.Func, err = aggregate.Bind(a.Call)
	}
	if err != nil {
		return spec, fmt.Errorf("%s: %w", a.Text, err)
	}
	spec.Name, spec.Type = a.Text, spec.Func.Result
	return spec, nil
}
