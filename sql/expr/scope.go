package expr

import (
	"strings"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/nearest"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Scope is what an expression may refer to.
type Scope struct {
	// Columns are those of the input, in order.
	Columns []Name
	// Replace is asked for each part of an expression, from the top down, before anything else: it says what stands for the part,
	// such as the column with a group key, an aggregate or the result of a subquery. It returns nil for what it does not know.
	Replace func(e ast.Expr) (Expr, error)
	// Env is the session's.
	Env *Env

	places map[string][]int // of each name, once there are many columns
	known  int              // how many columns are in places
}

// Name is a column as a query may refer to it.
type Name struct {
	Table, Column string
	Type          types.Type
	// Hidden columns are not found by their names alone, but behind their table's.
	Hidden bool
}

// Env is what functions read beside their arguments. All of it may be left out.
type Env struct {
	// SmallConstants leaves large values to the operators, where the budget of a node's query counts them.
	SmallConstants bool
	// Constants counts what is computed while expressions are bound.
	Constants *Constants
	// Zone is the session's; nil is UTC.
	Zone *time.Location
	// Now is the clock. Without it, it is 1970.
	Now func() time.Time
	// Seed is that of RAND(); 0 for another one each time.
	Seed uint64
	// Watermark is the one that the operator stands at, for CURRENT_WATERMARK; MinTime for none.
	Watermark func() flow.Time
	// Catalog and Database are the current ones.
	Catalog, Database string
	// LegacyCasts has every CAST be a TRY_CAST.
	LegacyCasts bool
	// Ignore is told of a clause that has no effect. It may be nil.
	Ignore func(clause, reason string)
	// Refuse returns the error of a clause that release 0.4 ignored, or nil to ignore it too. It may be nil.
	Refuse func(err error) error
	// GoPattern is asked about a constant pattern that has another meaning in Go's syntax, as release 0.4 read it, and
	// reports whether to keep that meaning. It may be nil.
	GoPattern func() bool
	// Remote finds a function that runs in a worker, and returns nil for other names. Operator is the one that calls such functions.
	Remote   func(name string) (BindRemote, error)
	Operator *operators.Context
	// Shared is set if the kernels that are compiled with it are called for the same batches.
	Shared *Shared
	// Budget bounds what the kernels build together. Without it, each function may build MaxRowBytes for a batch.
	Budget *Budget

	cells map[*Call]**column.Column // what LET has worked out
}

var noEnv = &Env{}

func (s *Scope) env() *Env {
	if s.Env == nil {
		return noEnv
	}
	return s.Env
}

func (e *Env) now() time.Time {
	if e.Now == nil {
		return time.Unix(0, 0)
	}
	return e.Now()
}

func (e *Env) zone() *time.Location {
	if e.Zone == nil {
		return time.UTC
	}
	return e.Zone
}

// Find is the column that a name stands for, and the fields of it that the name's last parts take. Table names go before
// columns, as in Flink.
func (s *Scope) Find(n ast.Name) (Expr, error) {
	if len(n.Parts) > 1 {
		// Longer names may begin with the catalog and the database of the table.
		for at := range min(len(n.Parts)-1, 3) {
			if c, err := s.find(n, n.Parts[at], n.Parts[at+1]); c != nil || err != nil {
				return fieldsOf(c, n, at+2, err)
			}
		}
	}
	c, err := s.find(n, "", n.Parts[0])
	if c == nil && err == nil {
		err = s.unknown(n)
	}
	return fieldsOf(c, n, 1, err)
}

func (s *Scope) find(n ast.Name, table, column string) (Expr, error) {
	var found *Column
	for _, i := range s.named(column) {
		c := s.Columns[i]
		if table != "" && c.Table != table || table == "" && c.Hidden {
			continue
		}
		if found != nil {
			first := s.Columns[found.Index]
			return nil, wrong(n, "column "+column+" is in more than one table",
				"write "+first.Table+"."+column+" or "+c.Table+"."+column)
		}
		found = &Column{Index: i, Name: column, T: c.Type}
	}
	if found == nil {
		return nil, nil
	}
	return found, nil
}

// fewColumns is up to how many are looked at one by one.
const fewColumns = 32

// named are the places of the columns of a name.
func (s *Scope) named(column string) (at []int) {
	if len(s.Columns) <= fewColumns {
		for i, c := range s.Columns {
			if c.Column == column {
				at = append(at, i)
			}
		}
		return at
	}
	if s.known != len(s.Columns) {
		s.places, s.known = make(map[string][]int, len(s.Columns)), len(s.Columns)
		for i, c := range s.Columns {
			s.places[c.Column] = append(s.places[c.Column], i)
		}
	}
	return s.places[column]
}

func fieldsOf(e Expr, n ast.Name, from int, err error) (Expr, error) {
	for ; err == nil && from < len(n.Parts); from++ {
		e, err = field(n, e, n.Parts[from])
	}
	if err != nil {
		return nil, err
	}
	return e, nil
}

// maxListed is how many columns a message names.
const maxListed = 12

func (s *Scope) unknown(n ast.Name) error {
	want := n.Last()
	var names []string
	table := false
	for _, c := range s.Columns {
		if len(n.Parts) > 1 && c.Table == n.Parts[0] {
			table = true
		}
		if strings.EqualFold(c.Column, want) {
			return wrong(n, "column "+strings.Join(n.Parts, ".")+" not found", "names are case-sensitive: write "+c.Column)
		}
		names = append(names, c.Column)
	}
	if near := Near(want, names); near != "" {
		return wrong(n, "column "+strings.Join(n.Parts, ".")+" not found", "did you mean "+near+"?")
	}
	if len(n.Parts) > 1 && !table {
		return wrong(n, "table "+n.Parts[0]+" not found", "use the name or alias given in FROM")
	}
	if len(names) == 0 {
		return wrong(n, "column "+want+" not found", "there is no FROM; a string is written 'in quotes'")
	}
	more := ""
	if len(names) > maxListed {
		names, more = names[:maxListed], ", …"
	}
	return wrong(n, "column "+strings.Join(n.Parts, ".")+" not found", "there are "+strings.Join(names, ", ")+more)
}

// Near is the one of names that is most like want, or empty when none is.
func Near(want string, names []string) string { return nearest.Of(want, names, len(want)/3) }

// wrong is an error at a part of the script: what is wrong, and what to write instead, which may be empty.
func wrong(n ast.Node, msg, hint string) error {
	if hint != "" {
		msg += ": " + hint
	}
	return ast.Errorf(n, "%s", msg)
}
