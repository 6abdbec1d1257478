package ast

// Query is a query with what may stand around it: WITH … body ORDER BY … OFFSET … LIMIT ….
type Query struct {
	At
	With    []CTE
	Body    Body
	OrderBy []OrderItem
	// Offset and Limit are nil where they were not written; FETCH NEXT n ROWS ONLY is a Limit.
	Offset, Limit Expr
	// Postgres says that the query is in PostgreSQL's dialect. RepeatsNames says that its columns may have equal names.
	Postgres, RepeatsNames bool
	// PaddedChars says that a stored query in that dialect reads CHAR columns as char(n). Those of release 0.5 read them as text.
	PaddedChars bool
}

// CTE is name [(columns)] AS (query).
type CTE struct {
	At
	Name    string
	Columns []string
	Query   *Query
}

// Body is a *Select, a *SetOp, a *Values or a *Query in parentheses.
type Body interface {
	Node
	body()
}

type (
	// Select is one SELECT. From is nil for none; comma-separated tables are cross joins.
	Select struct {
		At
		Hints    []Hint
		Distinct bool
		Items    []SelectItem
		From     TableExpr
		Where    Expr
		GroupBy  []GroupItem
		// GroupByDistinct is GROUP BY DISTINCT.
		GroupByDistinct bool
		Having          Expr
		Qualify         Expr
		Windows         []NamedWindow
	}

	// SetOp is UNION, INTERSECT or EXCEPT (also for MINUS), upper case.
	SetOp struct {
		At
		Op   string
		All  bool
		L, R Body
	}

	// Values is VALUES (…), (…). A row of one expression need not have parentheses.
	Values struct {
		At
		Rows [][]Expr
	}
)

func (*Select) body() {}
func (*SetOp) body()  {}
func (*Values) body() {}
func (*Query) body()  {}

// SelectItem is one expression of SELECT. Alias is empty for none.
type SelectItem struct {
	X     Expr
	Alias string
}

// GroupItem is an expression of GROUP BY, or one of the forms that stand for several groupings.
type GroupItem struct {
	At
	Kind GroupKind
	// X is that of Plain. Sets are those of GROUPING SETS, and the elements of ROLLUP and CUBE: one or several expressions each.
	X    Expr
	Sets [][]Expr
	// Nested are elements of GROUPING SETS that are themselves ROLLUP, CUBE or GROUPING SETS.
	Nested []GroupItem
}

// GroupKind is the kind of a GroupItem.
type GroupKind uint8

// Kinds of groupings.
const (
	Plain GroupKind = iota
	GroupingSets
	Rollup
	Cube
)

// NamedWindow is a window of the WINDOW clause.
type NamedWindow struct {
	Name string
	Over Over
}

// TableExpr is what may stand behind FROM.
type TableExpr interface {
	Node
	table()
}

// Alias is [AS] name [(columns)].
type Alias struct {
	Name    string
	Columns []string
}

type (
	// TableRef is a table or a view by its name, with /*+ OPTIONS(…) */ behind it.
	TableRef struct {
		At
		Name  Name
		Hints []Hint
		// AsOf is FOR SYSTEM_TIME AS OF x; nil for none.
		AsOf  Expr
		Alias Alias
	}

	// Derived is a query in parentheses. Lateral queries see the columns of what stands before them.
	Derived struct {
		At
		Query   *Query
		Lateral bool
		Alias   Alias
	}

	// TableFunc is TABLE(f(…)), f(…), LATERAL TABLE(f(…)): a window function such as TUMBLE, or one of the user's.
	TableFunc struct {
		At
		Call    *Call
		Lateral bool
		Alias   Alias
	}

	// Unnest is UNNEST(x, …) [WITH ORDINALITY].
	Unnest struct {
		At
		Args       []Expr
		Ordinality bool
		Alias      Alias
	}

	// Join is l kind JOIN r. Kind is "INNER", "LEFT", "RIGHT", "FULL", "CROSS", "COMMA", "SEMI" or "ANTI".
	Join struct {
		At
		Kind    string
		Natural bool
		L, R    TableExpr
		On      Expr     // nil for none
		Using   []string // nil for none
	}

	// MatchRecognize is a table with row patterns.
	MatchRecognize struct {
		At
		Input       TableExpr
		PartitionBy []Expr
		OrderBy     []OrderItem
		Measures    []SelectItem
		// AllRows is ALL ROWS PER MATCH.
		AllRows bool
		// After is "PAST LAST ROW", "TO NEXT ROW", "TO FIRST", "TO LAST" or empty; AfterVar is the variable of the last two.
		After, AfterVar string
		Pattern         Pattern
		Within          Expr // nil for none
		Subsets         []Subset
		Define          []SelectItem // Alias is the variable
		Alias           Alias
	}

	// ValuesTable is (VALUES …) with an alias.
	ValuesTable struct {
		At
		Values *Values
		Alias  Alias
	}
)

func (*TableRef) table()       {}
func (*Derived) table()        {}
func (*TableFunc) table()      {}
func (*Unnest) table()         {}
func (*Join) table()           {}
func (*MatchRecognize) table() {}
func (*ValuesTable) table()    {}

// Subset is SUBSET name = (a, b).
type Subset struct {
	Name string
	Of   []string
}

// Pattern is a row pattern: a variable, a sequence, alternatives or a group, with a quantifier.
type Pattern struct {
	At
	Var string // of a variable
	// Seq are the parts of a sequence, Alt the alternatives of a choice, Permute the parts of PERMUTE(…).
	Seq, Alt, Permute []Pattern
	// Min and Max are the quantifier; 1 and 1 for none; Max is -1 for no limit.
	Min, Max  int
	Reluctant bool
	// Exclude is {- … -}.
	Exclude bool
}

// Hint is NAME('key' = 'value', …) or NAME(a, b) in /*+ … */.
type Hint struct {
	At
	Name    string
	Options []Option
	Args    []string
}
