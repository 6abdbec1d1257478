package ast

import (
	"strings"

	"github.com/weirstream/weir/sql/types"
)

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

// UUID is in the field Interval of the string type of a cast to uuid.
const UUID = "uuid"

// ElementPosition is the hidden column by which an aggregate of JSON keeps the order of an unnested array. Its zero byte keeps it
// apart from the names of users.
const ElementPosition = "$element\x00position"

// ScalarColumn returns the column that the alias of a function of JSON in FROM also names, or "".
func (u *Unnest) ScalarColumn() string {
	columns := u.Alias.Columns
	if len(u.Args) == 1 && (len(columns) == 1 || len(columns) == 2 && columns[1] == ElementPosition) {
		if o, ok := u.Args[0].(*Operation); ok && strings.HasPrefix(o.Name, "json") {
			return columns[0]
		}
	}
	return ""
}
