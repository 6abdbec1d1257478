package postgres

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// A range is carried as its text, with instants in UTC, as a source's column of such a type arrives. The engine has no type for it, so an
// operand counts as a range only if it is a call of a constructor, or if Context.RangeType says so.

// rangeElements has the kind of the bounds of each supported range type. All are stored as integers.
var rangeElements = map[string]types.Kind{
	"int4range": types.Int, "int8range": types.BigInt, "daterange": types.Date, "tsrange": types.Timestamp, "tstzrange": types.TimestampLtz,
}

// IsRange reports whether the dialect has the operators of a range type with this name.
func IsRange(name string) bool { return rangeElements[name] != unknownKind }

// ReadsRange reports whether an operator or a function can take a range.
func ReadsRange(name string) bool {
	switch name {
	case "@>", "<@", "&&", "lower", "upper", "isempty", "lower_inf", "upper_inf":
		return true
	}
	return false
}

// span is a range. A bound is nil if the range has none on that side.
type span struct {
	low, high       types.Value
	hasLow, hasHigh bool // the bound belongs to the range
	empty           bool
}

// edge is a place between values: just before or after one of them, or at an infinity.
type edge struct{ infinity, value, side int64 }

func (e edge) before(f edge) bool {
	return cmp.Or(cmp.Compare(e.infinity, f.infinity), cmp.Compare(e.value, f.value), cmp.Compare(e.side, f.side)) < 0
}

func (s span) edges() (start, end edge) {
	start, end = edge{infinity: -1}, edge{infinity: 1}
	if n, bounded := s.low.(int64); bounded {
		start = edge{value: n, side: map[bool]int64{true: -1, false: 1}[s.hasLow]}
	}
	if n, bounded := s.high.(int64); bounded {
		end = edge{value: n, side: map[bool]int64{true: 1, false: -1}[s.hasHigh]}
	}
	return start, end
}

// canonical checks the bounds. A range of integers or dates then includes its lower bound, and excludes the upper one.
func (s span) canonical(k types.Kind) (_ span, err error) {
	if s.low != nil && s.high != nil && s.low.(int64) > s.high.(int64) {
		return s, errors.New("range lower bound must be less than or equal to range upper bound")
	}
	s.hasLow, s.hasHigh = s.hasLow && s.low != nil, s.hasHigh && s.high != nil
	if discrete := !types.Of(k).IsTimestamp(); discrete {
		if s.low != nil && !s.hasLow {
			s.low, err = wholeArithmetic("+", s.low.(int64), 1, k)
		}
		if s.hasHigh && err == nil {
			s.high, err = wholeArithmetic("+", s.high.(int64), 1, k)
		}
		s.hasLow, s.hasHigh = s.low != nil, false
	}
	if start, end := s.edges(); !start.before(end) {
		s = span{empty: true}
	}
	return s, err
}

func (s span) text(k types.Kind) string {
	if s.empty {
		return "empty"
	}
	bound := func(v types.Value) string {
		if v == nil {
			return ""
		} else if types.Of(k).IsTimestamp() {
			return `"` + format(v, k, time.UTC) + `"`
		}
		return format(v, k, time.UTC)
	}
	opening, closing := map[bool]string{true: "[", false: "("}[s.hasLow], map[bool]string{true: "]", false: ")"}[s.hasHigh]
	return opening + bound(s.low) + "," + bound(s.high) + closing
}

// spanOf reads the text of a range, which is canonical.
func spanOf(v types.Value, k types.Kind) (s span, err error) {
	written := v.(string)
	if written == "empty" {
		return span{empty: true}, nil
	}
	low, high, ok := strings.Cut(strings.Trim(written, "[]()"), ",")
	if !ok {
		return s, fmt.Errorf("malformed range literal: %.60q", written)
	}
	s.hasLow, s.hasHigh = written[0] == '[', strings.HasSuffix(written, "]")
	if low != "" {
		s.low, err = parse(strings.Trim(low, `"`), k, time.UTC)
	}
	if high != "" && err == nil {
		s.high, err = parse(strings.Trim(high, `"`), k, time.UTC)
	}
	return s, err
}

// constructRange binds a call such as daterange(low, high, '[]').
func (b *binder) constructRange(name string, args []value) value {
	k := rangeElements[name]
	if len(args) < 2 || len(args) > 3 || !widens(args[0].kind, k) || !widens(args[1].kind, k) {
		b.noFunction(name, args)
	}
	var brackets expr.Expr = &expr.Literal{Value: "[)", T: text.Required()}
	if len(args) == 3 {
		brackets = b.convert(args[2], types.Varchar).x
	}
	return b.of(b.lenient(name, text, func(a []types.Value) (types.Value, error) {
		written, _ := a[2].(string)
		if len(written) != 2 || !strings.Contains("[(", written[:1]) || !strings.Contains("])", written[1:]) {
			return nil, errors.New(`invalid range bound flags: valid values are "[]", "[)", "(]", and "()"`)
		}
		s, err := span{low: a[0], high: a[1], hasLow: written[0] == '[', hasHigh: written[1] == ']'}.canonical(k)
		return s.text(k), err
	}, b.convert(args[0], k).x, b.convert(args[1], k).x, brackets))
}

// rangeKind returns the kind of the bounds if e is a range, and otherwise unknownKind.
func (b *binder) rangeKind(e ast.Expr) types.Kind {
	if o, ok := e.(*ast.Operation); ok && IsRange(o.Name) {
		return rangeElements[o.Name]
	}
	return rangeElements[b.RangeType(e)]
}

// onRange binds the constructors, operators and functions of ranges. It reports false for any other operation.
func (b *binder) onRange(o *ast.Operation, args []value) (_ value, ok bool) {
	if IsRange(o.Name) {
		return b.constructRange(o.Name, args), true
	} else if !ReadsRange(o.Name) || len(args) == 0 {
		return value{}, false
	}
	op, first, last := o.Name, 0, len(args)-1
	if op == "<@" {
		op, first, last = "@>", last, first
	}
	k := b.rangeKind(o.Args[first])
	switch isOperator := op == "@>" || op == "&&"; {
	case k == unknownKind || isOperator != (len(args) == 2):
		return value{}, false
	case isOperator:
		return b.compareRange(op, k, args[first], args[last], b.rangeKind(o.Args[last])), true
	}
	t := types.Of(types.Boolean)
	if op == "lower" || op == "upper" {
		t = types.Of(k)
	}
	return b.of(b.call(op+" of range of "+nameOf(k), t, func(a []types.Value) (types.Value, error) {
		s, err := spanOf(a[0], k)
		return map[string]types.Value{
			"lower": s.low, "upper": s.high, "isempty": s.empty, "lower_inf": !s.empty && s.low == nil, "upper_inf": !s.empty && s.high == nil,
		}[op], err
	}, args[0].x)), true
}

// compareRange is @> or && of a range whose bounds have kind k. otherKind is that of the other operand's bounds, if it is a range too.
func (b *binder) compareRange(op string, k types.Kind, r, other value, otherKind types.Kind) value {
	isElement := otherKind == unknownKind && op == "@>" && other.kind == k
	if !isElement && otherKind != k {
		b.fail("%s takes a range of %s here, or a value of that type, and not %s", op, nameOf(k), nameOf(cmp.Or(otherKind, other.kind)))
	}
	return b.of(b.call(op+" of range of "+nameOf(k), types.Of(types.Boolean), func(a []types.Value) (types.Value, error) {
		s, err := spanOf(a[0], k)
		part := span{low: a[1], high: a[1], hasLow: true, hasHigh: true}
		if !isElement && err == nil {
			part, err = spanOf(a[1], k)
		}
		start, end := s.edges()
		from, to := part.edges()
		if op == "&&" {
			return !s.empty && !part.empty && start.before(to) && from.before(end), err
		}
		return part.empty || !s.empty && !from.before(start) && !end.before(to), err
	}, r.x, other.x))
}
