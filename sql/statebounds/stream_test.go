package statebounds

import (
	"testing"
	"time"

	"github.com/weirstream/weir/cep"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/stream"
)

type (
	change   = stream.Change[event]
	keyed    = stream.Keyed[int64, event]
	windowed = stream.Windowed[int64, event]
	firing   = stream.WindowResult[int64]
	out      = stream.Collector[int64]
	context  = stream.KeyedContext[int64, int64]
	timer    = stream.TimerContext[int64, int64]
)

// job makes the sources of a Go scenario.
type job struct {
	*stream.Job
	in *input
}

func (j job) events() stream.Stream[event] {
	return stream.From(j.Job, source[event]{j.in, func(from, to int64, emit func(*event, flow.Time)) {
		for id := from; id < to; id++ {
			e := eventOf(id)
			emit(&e, e.time())
		}
	}}, stream.Monotonous[event]())
}

// byKey has ever new keys, and byHot three.
func (j job) byKey() keyed { return stream.KeyBy(j.events(), func(e *event) int64 { return e.Key }) }
func (j job) byHot() keyed { return stream.KeyBy(j.events(), func(e *event) int64 { return e.Hot }) }

// changes retracts each row after liveRows others.
func (j job) changes() stream.Keyed[int64, change] {
	return stream.KeyBy(stream.From(j.Job, source[change]{j.in, func(from, to int64, emit func(*change, flow.Time)) {
		for id := from; id < to; id++ {
			e := eventOf(id)
			if emit(&change{Value: e}, e.time()); id >= liveRows {
				emit(&change{Op: stream.Delete, Value: eventOf(id - liveRows)}, e.time())
			}
		}
	}}, stream.Monotonous[change]()), func(c *change) int64 { return c.Value.Key })
}

var sum = stream.Aggregate[event, int64]{
	Add:     func(acc *int64, e *event) { *acc += e.ID },
	Merge:   func(acc, other *int64) { *acc += *other },
	Retract: func(acc, other *int64) { *acc -= *other },
}

func result(_ int64, acc *int64) int64 { return *acc }
func newest(acc, e *event)             { *acc = *e }
func byID(a, b *event) bool            { return a.ID > b.ID }
func leftID(l, _ *event) int64         { return l.ID }
func dropPair(_, _ *event, _ *out)     {}

func summed(w windowed) {
	stream.AggregateWindow(w, sum, func(_ *firing, acc *int64) int64 { return *acc })
}

var (
	tumbling = stream.TumblingWindow(2 * time.Second)
	sliding  = stream.SlidingWindow(2*time.Second, time.Second)
	session  = stream.SessionWindow(time.Second)
	interval = stream.Between(-100*time.Millisecond, 100*time.Millisecond)
	ttl      = stream.TTL{Duration: timeToLive}
	pattern  = cep.Begin[event]("first").Next("never").Where(func(e *event) bool { return e.ID < 0 })
)

// timedJobs lose all their state with time.
var timedJobs = map[string]func(j job){
	"tumbling":          func(j job) { summed(j.byKey().Window(tumbling)) },
	"tumbling by clock": func(j job) { summed(j.byKey().Window(tumbling.ProcessingTime())) },
	"sliding":           func(j job) { summed(j.byKey().Window(sliding)) },
	"sliding by clock":  func(j job) { summed(j.byKey().Window(sliding.ProcessingTime())) },
	"sliding reduce": func(j job) {
		j.byKey().Window(stream.SlidingWindow(2*time.Second, 250*time.Millisecond)).Reduce(newest)
	},
	"session":          func(j job) { summed(j.byKey().Window(session)) },
	"session by clock": func(j job) { summed(j.byKey().Window(session.ProcessingTime())) },
	"lateness":         func(j job) { summed(j.byKey().Window(sliding).AllowedLateness(time.Second)) },
	"session lateness": func(j job) { summed(j.byKey().Window(session).AllowedLateness(time.Second)) },
	"count trigger":    func(j job) { summed(j.byKey().Window(tumbling).Trigger(stream.Purging(stream.CountTrigger[event](3)))) },
	"continuous trigger": func(j job) {
		summed(j.byKey().Window(tumbling).Trigger(stream.ContinuousProcessingTimeTrigger[event](time.Second)))
	},
	"apply":                  func(j job) { stream.ApplyWindow(j.byKey().Window(sliding), func(*firing, []event, *out) {}) },
	"cogroup":                func(j job) { stream.CoGroup(j.byKey(), j.byKey(), tumbling, func(*firing, []event, []event, *out) {}) },
	"session cogroup":        func(j job) { stream.CoGroup(j.byKey(), j.byKey(), session, func(*firing, []event, []event, *out) {}) },
	"window join":            func(j job) { stream.WindowJoin(j.byKey(), j.byKey(), sliding, func(*firing, *event, *event, *out) {}) },
	"interval join":          func(j job) { stream.IntervalJoin(j.byKey(), j.byKey(), interval, dropPair) },
	"interval join, hot key": func(j job) { stream.IntervalJoin(j.byHot(), j.byHot(), interval, dropPair) },
	"interval join until": func(j job) {
		stream.IntervalJoinUntil(j.byKey(), j.byKey(), 0, func(e *event) flow.Time { return e.time() + roundTime }, dropPair)
	},
	"event time ttl":          func(j job) { withStates(j.byKey(), stream.WithEventTimeTTL(ttl)) },
	"event time ttl, hot key": func(j job) { withStates(j.byHot(), stream.WithEventTimeTTL(ttl)) },
	"timers":                  func(j job) { withTimers(j.byKey()) },
	"timers, hot key":         func(j job) { withTimers(j.byHot()) },
	"two inputs":              withTwoInputs,
	"cep":                     func(j job) { matched(j.byKey(), pattern.Within(time.Second), false) },
	"cep by clock":            func(j job) { matched(j.byKey(), pattern.Within(time.Second), true) },
}

// clockJobs are timedJobs that get no watermarks.
var clockJobs = map[string]func(j job){
	"ttl":          func(j job) { withStates(j.byKey(), stream.WithTTL(ttl)) },
	"ttl, hot key": func(j job) { withStates(j.byHot(), stream.WithTTL(ttl)) },
	"ttl of keys": func(j job) {
		for _, name := range []string{"reduce", "fold", "group", "top-n", "keep first", "keep last"} {
			keyedJobs[name](j.byKey().TimeToLive(timeToLive))
		}
	},
	"ttl of a left join": func(j job) {
		stream.LeftJoin(j.byKey().TimeToLive(timeToLive), j.byKey().TimeToLive(timeToLive), leftID)
	},
	"ttl of a join, hot key": func(j job) { stream.Join(j.byHot().TimeToLive(timeToLive), j.byKey().TimeToLive(timeToLive), dropPair) },
}

// steadyJobs keep a bounded set of live keys or rows.
var steadyJobs = map[string]func(j job){
	"aggregate changes": func(j job) { stream.AggregateChanges(j.changes(), sum, result) },
	"join changes":      func(j job) { stream.JoinChanges(j.changes(), j.changes(), leftID) },
	"left join changes": func(j job) { stream.LeftJoinChanges(j.changes(), j.changes(), leftID) },
	"operator state":    withOperatorState,
}

// keyedJobs keep something of each key for ever, and no more however many records the key has.
var keyedJobs = map[string]func(k keyed){
	"reduce":     func(k keyed) { k.Reduce(newest) },
	"fold":       func(k keyed) { stream.Fold(k, sum, result) },
	"group":      func(k keyed) { stream.GroupAggregate(k, sum, result) },
	"top-n":      func(k keyed) { stream.TopN(k, 2, byID) },
	"keep first": func(k keyed) { stream.KeepFirst(k) },
	"keep last":  func(k keyed) { stream.KeepLatest(k) },
	// A global window never ends, and keeps the number of its firings.
	"count window": func(k keyed) {
		summed(k.Window(stream.GlobalWindow()).Trigger(stream.Purging(stream.CountTrigger[event](2))))
	},
	"distinct": func(k keyed) {
		columns := []stream.Distinct[event, int64]{{Value: func(e *event) int64 { return e.ID % 7 }}}
		stream.GroupDistinct(k, columns, func(acc *int64, _ *event, fresh []uint32) { *acc += int64(fresh[0]) }, result)
	},
}

// growingJobs keep every record or partial match.
var growingJobs = map[string]func(j job){
	"join":               func(j job) { stream.Join(j.byKey(), j.byKey(), dropPair) },
	"cep without within": func(j job) { matched(j.byKey(), pattern, false) },
}

func streamScenarios() (all []scenario) {
	add := func(name string, s scenario, define func(j job)) {
		s.name = "go/" + name
		s.build = func(_ *testing.T, in *input) *jobgraph.Graph {
			j := job{stream.NewJob("bounds"), in}
			define(j)
			return j.Graph()
		}
		all = append(all, s)
	}
	for name, define := range sorted(timedJobs) {
		add(name, scenario{drains: true}, define)
	}
	for name, define := range sorted(clockJobs) {
		add(name, scenario{drains: true, noWatermarks: true}, define)
	}
	for name, define := range sorted(steadyJobs) {
		add(name, scenario{}, define)
	}
	for name, define := range sorted(keyedJobs) {
		add(name, scenario{grows: true}, func(j job) { define(j.byKey()) })
		add(name+", hot key", scenario{}, func(j job) { define(j.byHot()) })
	}
	for name, define := range sorted(growingJobs) {
		add(name, scenario{grows: true}, define)
	}
	return all
}

// withStates adds each record to every kind of state, and never reads one.
func withStates(k keyed, expiry stream.StateOption) {
	stream.ProcessKeyed(k, func() stream.KeyedProcessSpec[int64, event, int64] {
		var value stream.ValueState[event]
		var list stream.ListState[event]
		var entries stream.MapState[int64, event]
		var reduced stream.ReducingState[event]
		return stream.KeyedProcessSpec[int64, event, int64]{
			Open: func(o *stream.OpenContext) error {
				value, list = stream.NewValueState[event](o, "value", expiry), stream.NewListState[event](o, "list", expiry)
				entries, reduced = stream.NewMapState[int64, event](o, "map", expiry), stream.NewReducingState(o, "reduced", newest, expiry)
				return nil
			},
			Process: func(c *context, e *event) {
				value.Set(c, *e)
				list.Append(c, *e)
				entries.Put(c, e.ID, *e)
				reduced.Add(c, *e)
			},
		}
	})
}

// withTimers clears the state of an idle key in a timer. Each record also replaces a timer that is too far away to
// fire.
func withTimers(k keyed) {
	const far = 1_000_000 * roundTime
	stream.ProcessKeyed(k, func() stream.KeyedProcessSpec[int64, event, int64] {
		var last stream.ValueState[flow.Time]
		return stream.KeyedProcessSpec[int64, event, int64]{
			Open: func(o *stream.OpenContext) error {
				last = stream.NewValueState[flow.Time](o, "last")
				return nil
			},
			Process: func(c *context, e *event) {
				c.DeleteProcessingTimer(last.Get(c) + far)
				last.Set(c, e.time())
				c.RegisterProcessingTimer(e.time() + far)
				c.RegisterEventTimer(e.time() + 2*roundTime)
			},
			OnTimer: func(c *timer, t flow.Time) {
				if at := last.Get(c); at+2*roundTime == t {
					c.DeleteProcessingTimer(at + far)
					last.Clear(c)
				}
			},
		}
	})
}

func withTwoInputs(j job) {
	var value stream.ValueState[event] // the job has one subtask of each operator
	open := func(o *stream.OpenContext) error {
		value = stream.NewValueState[event](o, "value", stream.WithTTL(ttl))
		return nil
	}
	set := func(c *context, e *event) { value.Set(c, *e) }
	stream.CoProcessKeyed(stream.ConnectKeyed(j.byKey(), j.byHot()), func() stream.KeyedCoProcessSpec[int64, event, event, int64] {
		return stream.KeyedCoProcessSpec[int64, event, event, int64]{Open: open, ProcessA: set, ProcessB: set}
	})
	rules := cep.Rules[event, event]{
		Updates: j.events().Filter(func(*event) bool { return false }), Initial: []event{{}},
		Name:    func(*event) string { return "rule" },
		Pattern: func(*event) (cep.Pattern[event], error) { return pattern.Within(time.Second), nil },
	}
	cep.ProcessRules(j.byKey(), rules, cep.Spec[int64, event, int64]{OnMatch: dropMatch, ProcessingTime: true})
}

// withOperatorState replaces the state of a function without a key with each record.
func withOperatorState(j job) {
	stream.Process(j.events(), func() stream.ProcessSpec[event, int64] {
		var list stream.OperatorListState[event]
		return stream.ProcessSpec[event, int64]{
			Open: func(o *stream.OpenContext) error {
				list = stream.NewOperatorListState[event](o, "list")
				return nil
			},
			Process: func(_ *stream.ProcessContext[int64], e *event) {
				list.Clear()
				list.Append(*e)
			},
		}
	})
}

func dropMatch(*cep.Context[int64, int64], cep.Match[event]) {}

func matched(k keyed, p cep.Pattern[event], byClock bool) {
	cep.Process(k, p, cep.Spec[int64, event, int64]{OnMatch: dropMatch, ProcessingTime: byClock})
}
