package bind

import (
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// lifetimes is what SELECT /*+ STATE_TTL('o' = '1d') */ says of the tables of its FROM: for how long joins and groups of them keep state. Queries
// within do not see it.
type lifetimes struct {
	hint ast.Hint
	keys []string
	ttls []flow.Time
	used []bool
	// lookups are the LOOKUP hints with retries that no join has taken yet.
	lookups []ast.Hint
	// joins are the arguments of the join hints.
	joins []hintedTable
	// multiJoins are those of MULTI_JOIN and NO_MULTI_JOIN.
	multiJoins []hintedTable
}

// lifetimes reads the hints of a SELECT.
func (p *pass) lifetimes(s *ast.Select) (*lifetimes, error) {
	l := &lifetimes{joins: hintedTables(s.Hints), multiJoins: multiJoinTables(s.Hints)}
	for _, h := range s.Hints {
		if asksForRetries(h) {
			l.lookups = append(l.lookups, h)
		}
		if h.Name != "STATE_TTL" {
			continue
		}
		l.hint = h
		if len(h.Options) == 0 {
			return nil, at(h, "STATE_TTL takes tables and times: STATE_TTL('orders' = '1d', 'payments' = '12h')")
		}
		for _, o := range h.Options {
			d, err := types.ParseDuration(o.Value)
			if err != nil {
				return nil, at(o, "STATE_TTL of %s is %q: %s", o.Key, o.Value, err)
			}
			if k := slices.Index(l.keys, o.Key); k >= 0 {
				l.ttls[k] = flow.Duration(d) // the last one counts
				continue
			}
			l.keys, l.ttls, l.used = append(l.keys, o.Key), append(l.ttls, flow.Duration(d)), append(l.used, false)
		}
	}
	return l, nil
}

// ttl is for how long state of the rows of r is kept. Only a single table has a name that a hint may give.
func (p *pass) ttl(r rel) flow.Time {
	if ttl, ok := p.hintedTTL(r); ok {
		return ttl
	}
	return flow.Duration(p.Settings.TTL)
}

// hintedTTL is the time that the hint gives to r, if it names r.
func (p *pass) hintedTTL(r rel) (ttl flow.Time, ok bool) {
	if l := p.alive; l != nil && len(r.scope.leaves) == 1 {
		leaf := r.scope.leaves[0]
		for k, name := range l.keys {
			if slices.Equal(leaf.behind(append(strings.Split(name, "."), "")), []string{""}) {
				l.used[k] = true
				if p.Settings.Batch { // all rows are to be there in the end
					return 0, true
				}
				return l.ttls[k], true
			}
		}
	}
	return 0, false
}

// noteUnusedTTLs reports the tables of the current SELECT whose time no operator has asked for.
func (p *pass) noteUnusedTTLs() {
	for k, name := range p.alive.keys {
		if !p.alive.used[k] && !p.Settings.Batch {
			p.IgnoreHint("STATE_TTL("+name+")", "no operator with a time to live reads that table directly")
		}
	}
}

// check refuses names that have had no effect.
func (l *lifetimes) check(tables *scope) error {
	if len(l.lookups) > 0 {
		return at(l.lookups[0], "the 'table' of the hint LOOKUP must name a table that this SELECT looks up with FOR SYSTEM_TIME AS OF")
	}
	k := slices.Index(l.used, false)
	if k < 0 {
		return nil
	}
	var names []string
	for _, t := range tables.leaves {
		names = append(names, t.alias)
	}
	if slices.Contains(names, l.keys[k]) {
		return nil // noteUnusedTTLs has reported it
	}
	return at(l.hint, "STATE_TTL names %s, which is not a table of this SELECT: there are %s", l.keys[k], strings.Join(names, ", "))
}

// joinStrategies are Flink's join hints. Weir has one batch join, a hash join that spills. Without keys it is a nested loop.
var joinStrategies = map[string]logical.JoinStrategy{
	"BROADCAST": logical.Broadcasting, "NEST_LOOP": logical.Broadcasting, "SHUFFLE_HASH": logical.Shuffling,
	"SHUFFLE_MERGE": logical.Shuffling,
}

// hintedTable is one argument of a join hint.
type hintedTable struct {
	hint, table string
	used        bool
}

func (h hintedTable) String() string { return h.hint + "(" + h.table + ")" }

func hintedTables(hints []ast.Hint) (all []hintedTable) {
	for _, h := range hints {
		for _, table := range h.Args {
			if joinStrategies[h.Name] != logical.ByEstimates {
				all = append(all, hintedTable{hint: h.Name, table: table})
			}
		}
	}
	return all
}

// hintFor returns the first hint of the current SELECT that names one of the two inputs of a join.
func (p *pass) hintFor(sides ...rel) (found logical.JoinHint) {
	if p.alive == nil || !p.Mode.Optimized {
		return found
	}
	for i := range p.alive.joins {
		h := &p.alive.joins[i]
		for side, r := range sides {
			if len(r.scope.leaves) != 1 || !slices.Equal(r.scope.leaves[0].behind(append(strings.Split(h.table, "."), "")), []string{""}) {
				continue
			}
			h.used = true
			if found.Strategy == logical.ByEstimates {
				found = logical.JoinHint{Strategy: joinStrategies[h.hint], Build: side, Text: h.String()}
			}
		}
	}
	return found
}

// noteUnusedHints records the join hints of the current SELECT that no join has taken.
func (p *pass) noteUnusedHints() {
	for _, h := range p.alive.joins {
		if !h.used && p.Mode.Optimized {
			p.IgnoreHint(h.String(), "it names no table or view that its SELECT joins")
		}
	}
}

// lookupRetry reads the retry options of the current SELECT's hint LOOKUP for a table, which has one of these names.
func (p *pass) lookupRetry(names ...string) (retry logical.LookupRetry, _ error) {
	if p.alive == nil {
		return retry, nil
	}
	for i, h := range p.alive.lookups {
		o := map[string]string{}
		for _, option := range h.Options {
			o[option.Key] = option.Value
		}
		if !slices.Contains(names, o["table"]) {
			continue
		}
		p.alive.lookups = slices.Delete(p.alive.lookups, i, i+1)
		delay, err := types.ParseDuration(o["fixed-delay"])
		attempts, _ := strconv.Atoi(o["max-attempts"]) // 0 is refused below
		if !strings.EqualFold(o["retry-predicate"], "lookup_miss") || !strings.EqualFold(o["retry-strategy"], "fixed_delay") ||
			err != nil || delay < 0 || attempts < 1 {
			return retry, at(h, "a LOOKUP hint with retries needs all of 'retry-predicate' = 'lookup_miss', 'retry-strategy' = 'fixed_delay', "+
				"'fixed-delay' = a duration such as '10s', and 'max-attempts' = a positive integer")
		}
		return logical.LookupRetry{Attempts: attempts, Delay: delay}, nil
	}
	return retry, nil
}

// asksForRetries reports whether a hint is a LOOKUP with any of the retry options.
func asksForRetries(h ast.Hint) bool {
	return h.Name == "LOOKUP" && slices.ContainsFunc(h.Options, func(o ast.Option) bool {
		return strings.HasPrefix(o.Key, "retry-") || o.Key == "fixed-delay" || o.Key == "max-attempts"
	})
}
