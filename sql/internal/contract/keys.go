package contract

import (
	"math"
	"math/big"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// This file derives from a query which keys of a table it can use, so that a source looks them up instead of scanning.

// MaxKeys is the most keys that a KeySet lists.
const MaxKeys = 4096

// maxKeyPairs bounds the pairs of keys that an intersection compares.
const maxKeyPairs = 1 << 18

// KeySet lists the keys that a row may have. Each has one value for each column of the key, and nil stands for any value.
// An operation that would exceed MaxKeys returns a superset of its exact result.
type KeySet [][]types.Value

// anyKey returns the set of all keys with width columns.
func anyKey(width int) KeySet { return KeySet{make([]types.Value, width)} }

// Complete reports whether each key has a value in every column.
func (s KeySet) Complete() bool { return s.mostUnknown() == 0 }

func (s KeySet) mostUnknown() (most int) {
	for _, key := range s {
		unknown := 0
		for _, v := range key {
			if v == nil {
				unknown++
			}
		}
		most = max(most, unknown)
	}
	return most
}

// Intersect returns the keys that are in both sets.
func (s KeySet) Intersect(other KeySet) (both KeySet) {
	narrower := other
	if a, b := s.mostUnknown(), other.mostUnknown(); a < b || a == b && len(s) < len(other) {
		narrower = s
	}
	if len(s)*len(other) > maxKeyPairs {
		return narrower
	}
	for _, a := range s {
		for _, b := range other {
			if key, ok := unify(a, b); ok {
				both = append(both, key)
			}
		}
	}
	if len(both) > MaxKeys {
		return narrower
	}
	return both
}

// unify returns the key that has the values of a and of b. ok is false if they contradict each other.
func unify(a, b []types.Value) (key []types.Value, ok bool) {
	for k := range a {
		if a[k] != nil && b[k] != nil && a[k] != b[k] {
			return nil, false
		}
	}
	key = slices.Clone(a)
	for k, v := range b {
		if v != nil {
			key[k] = v
		}
	}
	return key, true
}

// KeysOf returns the keys of the rows that pass f. columns are the places of the key's columns, with -1 for one that is
// not read. It understands =, IN, AND, OR, and short ranges of integers and dates.
func KeysOf(f Filter, columns []int) KeySet { return keysOfAny(f.anyOf, columns) }

// keysOfAny returns the keys of the rows that meet all conditions of one list.
func keysOfAny(anyOf [][]expr.Expr, columns []int) (keys KeySet) {
	for _, all := range anyOf {
		keys = append(keys, keysOfAll(all, columns)...)
		if len(keys) > MaxKeys {
			return anyKey(len(columns))
		}
	}
	return keys
}

// keysOfAll returns the keys of the rows that meet all conditions.
func keysOfAll(conditions []expr.Expr, columns []int) KeySet {
	keys := anyKey(len(columns))
	for _, x := range conditions {
		c, ok := x.(*expr.Call)
		switch {
		case !ok:
		case c.Name == "OR":
			keys = keys.Intersect(keysOfAny(disjuncts(nil, c), columns))
		case c.Name == "LET":
			keys = keys.Intersect(keysOfAll(inlined(c), columns))
		case c.Name == "IN":
			keys = keys.Intersect(keysAmong(c.Args[0], c.Args[1:], columns))
		case c.Name == "=":
			keys = keys.Intersect(keysAmong(c.Args[0], c.Args[1:], columns)).Intersect(keysAmong(c.Args[1], c.Args[:1], columns))
		}
	}
	for k := range columns {
		keys = keys.Intersect(keysInRange(conditions, columns, k))
	}
	return keys
}

// inlined returns the conjuncts of a LET's body, with the value in place of the variable; nil if there is a nested LET.
func inlined(let *expr.Call) []expr.Expr {
	nested := false
	body := expr.Rewrite(let.Args[1], func(x expr.Expr) expr.Expr {
		c, ok := x.(*expr.Call)
		nested = nested || ok && c.Name == "LET"
		if ok && len(c.Args) == 0 && strings.HasPrefix(c.Name, "IT") {
			return let.Args[0]
		}
		return nil
	})
	if nested {
		return nil
	}
	return expr.Conjuncts(body)
}

// disjuncts appends the conjuncts of each operand of nested ORs.
func disjuncts(anyOf [][]expr.Expr, x expr.Expr) [][]expr.Expr {
	c, ok := x.(*expr.Call)
	if !ok || c.Name != "OR" {
		return append(anyOf, expr.Conjuncts(x))
	}
	for _, arg := range c.Args {
		anyOf = disjuncts(anyOf, arg)
	}
	return anyOf
}

// keysAmong returns the keys for which x equals one of items. That is any key, unless x is a column of the key and the
// items are constants.
func keysAmong(x expr.Expr, items []expr.Expr, columns []int) (keys KeySet) {
	if x.Type().Kind == types.Row {
		return keysAmongRows(x, items, columns)
	}
	of := UncastColumn(x)
	if of == nil || !slices.Contains(columns, of.Index) || len(items) > MaxKeys {
		return anyKey(len(columns))
	}
	for _, item := range items {
		constant, ok := item.(*expr.Literal)
		if ok && constant.Value == nil { // equals nothing
			continue
		}
		if !ok || !ComparesAsKey(constant.T, of.T) {
			return anyKey(len(columns))
		}
		if v := KeyValue(constant.Value, constant.T, of.T); v != nil {
			keys = append(keys, keyWith(len(columns), slices.Index(columns, of.Index), v))
		}
	}
	return keys
}

// keysAmongRows is keysAmong for a list of columns, as in (a, b) IN ((1, 2), (3, 4)).
func keysAmongRows(x expr.Expr, items []expr.Expr, columns []int) KeySet {
	row, ok := x.(*expr.Call)
	if ok && row.Name == "CAST" {
		row, ok = row.Args[0].(*expr.Call)
	}
	if !ok || row.Name != "ROW" {
		return anyKey(len(columns))
	}
	anyOf := make([][]expr.Expr, len(items))
	for i, item := range items {
		constant, ok := item.(*expr.Literal)
		if !ok {
			return anyKey(len(columns))
		}
		values, _ := constant.Value.([]types.Value)
		for f, v := range values {
			if v == nil { // within rows, null may equal null
				continue
			}
			field := &expr.Call{Name: "CAST", Args: row.Args[f : f+1], T: x.Type().Fields[f].Type}
			value := &expr.Literal{Value: v, T: constant.T.Fields[f].Type}
			anyOf[i] = append(anyOf[i], &expr.Call{Name: "=", Args: []expr.Expr{field, value}})
		}
	}
	return keysOfAny(anyOf, columns)
}

// keysInRange returns the keys whose column k is between the bounds that the conditions set for it.
func keysInRange(conditions []expr.Expr, columns []int, k int) (keys KeySet) {
	low, high := int64(math.MinInt64), int64(math.MaxInt64)
	for _, x := range conditions {
		c, ok := ComparisonOf(x)
		bound, isInteger := c.Value.(int64)
		if !ok || !isInteger || c.Column != columns[k] {
			continue
		}
		switch {
		case c.Op == ">=":
			low = max(low, bound)
		case c.Op == "<=":
			high = min(high, bound)
		case c.Op == ">" && bound < math.MaxInt64:
			low = max(low, bound+1)
		case c.Op == "<" && bound > math.MinInt64:
			high = min(high, bound-1)
		}
	}
	if low > high {
		return nil
	}
	if uint64(high)-uint64(low) >= MaxKeys {
		return anyKey(len(columns))
	}
	for i := range high - low + 1 {
		keys = append(keys, keyWith(len(columns), k, low+i))
	}
	return keys
}

// keyWith returns a key of which only column k is known.
func keyWith(width, k int, v types.Value) []types.Value {
	key := make([]types.Value, width)
	key[k] = v
	return key
}

// UncastColumn returns the column that x is, possibly under casts that change no value; nil for any other expression.
func UncastColumn(x expr.Expr) *expr.Column {
	switch x := x.(type) {
	case *expr.Column:
		return x
	case *expr.Call:
		if x.Name != "CAST" {
			return nil
		}
		from := x.Args[0].Type()
		if types.Same(from, x.T) || widens(from, x.T) || keepsDigits(from, x.T) || from.IsWhole() && x.T.Kind == types.Decimal {
			return UncastColumn(x.Args[0])
		}
	}
	return nil
}

// ComparesAsKey reports whether KeyValue converts values of type from for a column of type to.
func ComparesAsKey(from, to types.Type) bool {
	switch {
	case to.IsExact():
		return from.IsExact()
	case to.Kind == types.Varchar:
		return from.IsText()
	case to.IsTimestamp():
		return from.Kind == to.Kind && from.Nanos() == to.Nanos()
	}
	return from.Kind == to.Kind && (to.Kind == types.Date || to.Kind == types.Boolean || to.Kind == types.Varbinary)
}

// KeyValue returns the one value of type to that equals v, or nil if there is none. ComparesAsKey must hold.
func KeyValue(v types.Value, from, to types.Type) types.Value {
	if v == nil || from.Kind != types.Decimal && to.Kind != types.Decimal {
		return v
	}
	unscaled, isDecimal := v.(types.Int128)
	if !isDecimal {
		unscaled = types.Of128(v.(int64))
	}
	n, rest := unscaled.Big(), new(big.Int)
	n.Mul(n, types.Pow10(to.Scale).Big()).QuoRem(n, types.Pow10(from.Scale).Big(), rest)
	switch {
	case rest.Sign() != 0:
	case to.IsWhole() && n.IsInt64():
		return n.Int64()
	case to.Kind == types.Decimal:
		if fitted, ok := types.OfBig(n, to.Precision); ok {
			return fitted
		}
	}
	return nil
}

// JoinFilter says that a join uses a row of a scan only if its Columns equal the OtherColumns of some row of another scan.
type JoinFilter struct {
	Columns, OtherColumns []int
	// OtherTypes are the types of OtherColumns.
	OtherTypes []types.Type
	// Other is the source of the other scan. It is nil if the other rows are constants, which are in Values.
	Other  connectors.Source[column.Batch]
	Values *column.Batch
}

// JoinFiltered is a source from Scan.Narrowed that can skip the rows which have no partner in a join.
type JoinFiltered interface {
	// FilterByJoins is called at most once, after all sources of the plan are made. It returns notes for EXPLAIN.
	FilterByJoins(filters []JoinFilter) (notes []string)
}
