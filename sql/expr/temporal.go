package expr

import (
	"time"

	"github.com/weirstream/weir/sql/types"
)

// temporal is l op r of dates, times and intervals; nil where there is no such operation.
func temporal(op string, l, r Expr) Expr {
	lt, rt := l.Type(), r.Type()
	switch {
	case lt.IsInterval() && rt.IsInterval() && lt.Kind == rt.Kind && (op == "+" || op == "-"):
		t := types.Type{Kind: lt.Kind, NotNull: lt.NotNull && rt.NotNull}
		return &Call{Name: op, Args: []Expr{l, r}, T: t, compile: numbers}
	case lt.IsInterval() && rt.IsNumber() && (op == "*" || op == "/"):
		return scaled(op, l, r)
	case lt.IsNumber() && rt.IsInterval() && op == "*":
		return scaled(op, r, l)
	case lt.IsInterval() && rt.IsTemporal() && op == "+":
		return shift("+", r, l)
	case lt.IsTemporal() && rt.IsInterval() && (op == "+" || op == "-"):
		return shift(op, l, r)
	}
	return nil
}

// scaled is an interval times or through a number.
func scaled(op string, x, by Expr) Expr {
	t := types.Type{Kind: x.Type().Kind, NotNull: x.Type().NotNull && by.Type().NotNull}
	if by.Type().IsWhole() {
		return &Call{Name: op, Args: []Expr{x, cast(by, types.Of(types.BigInt))}, T: t, compile: numbers}
	}
	return &Call{Name: op, Args: []Expr{x, cast(by, types.Of(types.Double))}, T: t, compile: func(c *Call, args []Kernel, _ *Env) Kernel {
		return rowByRow(c, args, intFunc(func(r *row) int64 {
			if op == "*" {
				return int64(float64(r.int(0)) * r.float(1))
			}
			return int64(float64(r.int(0)) / r.float(1))
		}), true)
	}}
}

// shift is a date, time or timestamp with an interval added, or taken away. A date takes whole days only, and stays a date. A day of
// TIMESTAMP_LTZ has 24 hours, whatever the zone.
func shift(op string, x, by Expr) *Call {
	t := x.Type()
	t.NotNull = x.Type().NotNull && by.Type().NotNull
	sign := int64(1)
	if op == "-" {
		sign = -1
	}
	months := by.Type().Kind == types.IntervalMonths
	return &Call{Name: op, Args: []Expr{x, by}, T: t, compile: func(c *Call, args []Kernel, _ *Env) Kernel {
		if t.IsTimestamp() && !months {
			return smallSum(args, 1, t.PerSecond()/1000, op == "-")
		}
		return rowByRow(c, args, intFunc(func(r *row) int64 {
			if months {
				return addMonths(t, r.int(0), sign*r.int(1))
			}
			return addMillis(t, r.int(0), sign*r.int(1))
		}), true)
	}}
}

// addMillis is v, of the type t, and ms milliseconds. Times of the day begin anew at midnight.
func addMillis(t types.Type, v, ms int64) int64 {
	switch t.Kind {
	case types.Date:
		return v + ms/86_400_000
	case types.Time:
		return floorMod(v+ms%86_400_000*1_000_000, 86_400_000_000_000)
	}
	return v + t.OfMillis(ms)
}

// addMonths is v, of the type t, and some months; of a day that the month does not have it is the last one.
func addMonths(t types.Type, v, months int64) int64 {
	if t.Kind == types.Time {
		return v
	}
	days, nanos := v, int64(0)
	if t.Kind != types.Date {
		days, nanos = t.Split(v)
	}
	year, month, day := types.Civil(days)
	first := types.Days(year, month+int(months), 1)
	year, month, _ = types.Civil(first)
	days = first + int64(min(day, types.DaysIn(year, month))) - 1
	if t.Kind == types.Date {
		return days
	}
	full := t
	full.Precision = max(t.Precision, 6)
	return full.At(days, nanos)
}

func floorDiv(a, b int64) int64 {
	q := a / b
	if a%b != 0 && (a < 0) != (b < 0) {
		q--
	}
	return q
}

func floorMod(a, b int64) int64 { return a - floorDiv(a, b)*b }

func init() {
	between := func(name string, kind types.Kind, f func(from, to moment) int64) {
		define(name+"(time, time)", intFunc(func(r *row) int64 {
			return f(momentOf(r.typeOf(1), r.int(1), time.UTC), momentOf(r.typeOf(0), r.int(0), time.UTC))
		}), returns(func(args []Expr) types.Type { return types.Type{Kind: kind, NotNull: allNotNull(args)} }))
	}
	between("MONTHS BETWEEN", types.IntervalMonths, monthsBetween)
	between("TIME BETWEEN", types.IntervalSeconds, func(from, to moment) int64 {
		return (to.days-from.days)*millisPerDay + to.nanos/1_000_000 - from.nanos/1_000_000
	})
}
