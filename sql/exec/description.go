package exec

import (
	"encoding/json"
	"strings"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/types"
)

// Description names the columns in the state of an operator. Each snapshot stores it as JSON, so that package statedump
// can print the state without the query. A restore does not read it.
type Description struct {
	Key []Named `json:"key"`
	// Rows has the columns of the stored rows, for each input.
	Rows       [][]Named        `json:"rows,omitempty"`
	Aggregates []NamedAggregate `json:"aggregates,omitempty"`
}

// Named is a column, with its type as SQL writes it.
type Named struct {
	Name string `json:"name"`
	Type string `json:"type"`
}

// NamedAggregate is a call of an aggregate function. Args replaces Call.Args in the JSON form.
type NamedAggregate struct {
	Text string         `json:"text"`
	Call aggregate.Call `json:"call"`
	Args []Named        `json:"args,omitempty"`
}

// The name and format of the snapshot section that holds a Description: see inspect.DescriptionState.
const (
	DescriptionState  = "description"
	DescriptionFormat = "sql1"
)

// Describe makes a SQL operator write d into its snapshots, and returns the operator.
func Describe(op operators.Operator, d Description) operators.Operator {
	if _, ports := op.Ports(); len(ports) > 0 {
		if out, ok := ports[0].(*Out); ok {
			out.Description, _ = json.Marshal(d) // cannot fail: d has only strings and flags
		}
	}
	return op
}

// parsableTypes replaces the zero-length types of empty literals, which the parser rejects.
var parsableTypes = strings.NewReplacer("CHAR(0)", "CHAR(1)", "BINARY(0)", "BINARY(1)")

// NameOf returns the description of a column.
func NameOf(name string, t types.Type) Named { return Named{name, parsableTypes.Replace(t.String())} }
