package exec

import (
	"encoding/json"
	"strings"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/types"
)

// Description names the columns in the state of a step. It goes into each snapshot as JSON, so that Decode needs no query. A restore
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
	DescriptionState  = "description"
	DescriptionFormat = "sql1"
)

// Describe has an operator of this package write a description into its snapshots, and returns the operator.
func Describe(op operators.Operator, d Description) operators.Operator {
	if _, ports := op.Ports(); len(ports) > 0 {
		if out, ok := ports[0].(*Out); ok {
			out.Description, _ = json.Marshal(d) // of texts and flags
		}
	}
	return op
}

// writable mends the types of empty constants, which the parser does not take.
var writable = strings.NewReplacer("CHAR(0)", "CHAR(1)", "BINARY(0)", "BINARY(1)")

// NameOf describes a column.
func NameOf(name string, t types.Type) Named { return Named{name, writable.Replace(t.String())} }
