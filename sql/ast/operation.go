package ast

import "github.com/weirstream/weir/sql/types"

// Operation is an operator, a cast or a scalar function of PostgreSQL's dialect.
type Operation struct {
	At
	// Name is PostgreSQL's: "+", "~~", "date_trunc". Those of other constructs are upper case: "CAST", "CASE".
	Name string
	Args []Expr
	// To is the type of a CAST. A DECIMAL without a precision is PostgreSQL's unconstrained numeric.
	To types.Type
}

func (*Operation) expr() {}
