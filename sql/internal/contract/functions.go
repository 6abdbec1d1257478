package contract

import (
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// Function is a function that runs in a worker process. One of Call, Aggregate and Process is set.
type Function struct {
	// Call is set for a scalar function, and with Table for a table function, whose result is an ARRAY of its rows.
	Call      expr.BindRemote
	Table     bool
	Aggregate func(args []expr.Expr) (*aggregate.Remote, error)
	Process   func(in ProcessInput) (*Process, error)
}

// ProcessInput is the table that a Process is called with. Keys and Rowtimes are indexes of Columns.
type ProcessInput struct {
	Columns        []types.Field
	Keys, Rowtimes []int
}

// Process is a function of a whole table: FROM TABLE(f(TABLE t PARTITION BY k)). The planner completes its Spec.
type Process struct {
	Spec    opspec.ProcessSpec
	Columns []types.Field
	// Rowtime names the column that watermarks are about; empty for none.
	Rowtime string
	// Changes says that the input may be updating.
	Changes bool
	// Parallelism is 0 for that of the job.
	Parallelism int
}

// Models is a Catalog that has models.
type Models interface {
	// Model finds the model that a query names.
	Model(name ast.Name) (*Model, error)
}

// Model is a model whose definition has been resolved.
type Model struct {
	Path            []string
	Inputs, Outputs []types.Field
	// Takes are the types in which the operator reads the inputs.
	Takes []types.Type
	// Make makes the operator. args are the columns of its input that hold the model's inputs. result are the types of what it emits:
	// the first columns of its input, and then the outputs.
	Make func(args []int, result []types.Type) operators.Operator
	// Remote replaces Make for a model on a server. Its keys are the inputs, and its rows the outputs. config is the
	// argument CONFIG of ML_PREDICT.
	Remote func(config map[string]string) (RemoteLookup, error)
}
