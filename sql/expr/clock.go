package expr

import (
	"time"

	"github.com/weirstream/weir/sql/types"
)

// This file analyses conditions on the current time, so that a filter can tell when a row will begin or cease to pass.

// clockValues has the functions of the current time, each with its value at an instant. PROCTIME is left out: by writing it, a query
// asks for the time at which each row is processed.
var clockValues = map[string]func(now time.Time, env *Env) int64{
	"NOW": instantAt, "CURRENT_TIMESTAMP": instantAt, "CURRENT_ROW_TIMESTAMP": instantAt, "LOCALTIMESTAMP": localAt,
	"CURRENT_DATE": dateAt, "CURRENT_TIME": timeOfDayAt, "LOCALTIME": timeOfDayAt,
	"UNIX_TIMESTAMP": func(now time.Time, _ *Env) int64 { return now.Unix() },
}

func instantAt(now time.Time, _ *Env) int64 { return ltz.OfStd(now) }
func localAt(now time.Time, env *Env) int64 { return ltz.Local(ltz.OfStd(now), env.zone()) }

func dateAt(now time.Time, env *Env) int64 {
	days, _ := ts.Split(localAt(now, env))
	return days
}

func timeOfDayAt(now time.Time, env *Env) int64 {
	_, nanos := ts.Split(localAt(now, env))
	return nanos
}

// IsClock reports whether e is a call that returns the current time, such as NOW() or CURRENT_DATE.
func IsClock(e Expr) bool {
	c, ok := e.(*Call)
	return ok && c.Volatile && len(c.Args) == 0 && clockValues[c.Name] != nil
}

// ReadsClock reports whether e contains such a call.
func ReadsClock(e Expr) bool { return !Walk(e, func(x Expr) bool { return !IsClock(x) }) }

// AtTime returns e as it is at another time than the current one. millis is that time, as a BIGINT since the epoch.
func AtTime(e, millis Expr) Expr {
	return Rewrite(e, func(x Expr) Expr {
		if !IsClock(x) {
			return nil
		}
		name := x.(*Call).Name
		return &Call{Name: name, Args: []Expr{millis}, T: x.Type(), compile: func(c *Call, args []Kernel, env *Env) Kernel {
			at := clockValues[name]
			return rowByRow(c, args, intFunc(func(r *row) int64 { return at(time.UnixMilli(r.int(0)), env) }), true)
		}}
	})
}

// Ticking returns e with the same value, but each reading of the clock takes tick as an argument that it ignores. A plan therefore keeps
// the input that has tick, and computes e again when that changes.
func Ticking(e, tick Expr) Expr {
	return Rewrite(e, func(x Expr) Expr {
		if !IsClock(x) {
			return nil
		}
		ticking := *x.(*Call)
		ticking.Args, ticking.compile = []Expr{tick}, func(_ *Call, _ []Kernel, env *Env) Kernel { return Compile(x, env) }
		return &ticking
	})
}

// Trend says how the value of an expression for one row may change as time passes. FALSE is below NULL, which is below TRUE.
//
// A change of the time zone's offset, and adding months to the last days of a month, can set a value back for a while. They are ignored.
type Trend uint8

// The trends. One that both rises and falls is unknown.
const (
	Steady  Trend = 0
	Rising  Trend = 1
	Falling Trend = 2
	Unknown       = Rising | Falling
)

func (t Trend) reversed() Trend { return t&Rising<<1 | t&Falling>>1 }

// TrendOf returns the trend of e.
func TrendOf(e Expr) Trend {
	c, ok := e.(*Call)
	switch {
	case !ok || !ReadsClock(c):
		return Steady
	case c.T.Kind == types.Time: // it wraps at midnight
		return Unknown
	case IsClock(c):
		return Rising
	}
	first, last := TrendOf(c.Args[0]), TrendOf(c.Args[len(c.Args)-1])
	switch c.Name {
	case "+", "TIMESTAMPADD", "AND", "OR", "FLOOR", "CEIL":
		return first | last
	case "NOT":
		return first.reversed()
	case "-", ">", ">=":
		if len(c.Args) == 1 {
			return first.reversed()
		}
		return first | last.reversed()
	case "<", "<=", "TIMESTAMPDIFF":
		return first.reversed() | last
	case "*", "/":
		if isPositive(c.Args[1]) {
			return first
		}
	case "CAST":
		if from := c.Args[0].Type(); from.IsTemporal() && c.T.IsTemporal() || from.IsNumber() && c.T.IsNumber() {
			return first
		}
	}
	return Unknown
}

func isPositive(e Expr) bool {
	l, ok := e.(*Literal)
	if !ok {
		return false
	}
	n, isInteger := l.Value.(int64)
	return isInteger && n > 0
}

// ClockConjuncts is Conjuncts, which also divides a BETWEEN or an equality that reads the clock into its two bounds.
func ClockConjuncts(e Expr) (all []Expr) {
	for _, x := range Conjuncts(withoutClockLets(e)) {
		if c, ok := x.(*Call); ok && c.Name == "=" && ReadsClock(c) {
			all = append(all, comparison(">=", c.Args[0], c.Args[1]), comparison("<=", c.Args[0], c.Args[1]))
		} else {
			all = append(all, x)
		}
	}
	return all
}

// withoutClockLets repeats the operand of each LET that reads the clock wherever its body uses it.
func withoutClockLets(e Expr) Expr {
	return Rewrite(e, func(x Expr) Expr {
		let, ok := x.(*Call)
		if !ok || let.it == nil || !ReadsClock(let) {
			return nil
		}
		return withoutClockLets(Rewrite(let.Args[1], func(x Expr) Expr {
			if x == Expr(let.it) {
				return let.Args[0]
			}
			return nil
		}))
	})
}
