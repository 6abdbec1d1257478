package physical

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/internal/logical"
)

// ExplainOptions say what EXPLAIN shows beside the operators.
type ExplainOptions struct {
	// Changelog shows which operators retract rows.
	Changelog bool
	// Rows estimates the output of a node; it may be nil.
	Rows func(n *logical.Node) float64
	// Meters are those of a job that has run; it may be nil.
	Meters Meters
}

// Explain renders the plan upstream of top as a tree. A node with several readers is written once, and then named by
// its number.
func (p *Plan) Explain(top *logical.Node, o ExplainOptions) string {
	var text strings.Builder
	readers, numbers := logical.CountReaders(top), map[*logical.Node]int{}
	var write func(n *logical.Node, depth int)
	write = func(n *logical.Node, depth int) {
		n = n.SkipAliases()
		if depth > 0 {
			text.WriteString(strings.Repeat("   ", depth-1) + "+- ")
		}
		if k, known := numbers[n]; known {
			fmt.Fprintf(&text, "Reused(step=[%d])\n", k)
			return
		}
		runs := p.replaced(n)
		fmt.Fprintf(&text, "%s(%s)", runs.Name(), strings.Join(p.details(runs, o.Changelog), ", "))
		if readers[n] > 1 {
			numbers[n] = len(numbers) + 1
			fmt.Fprintf(&text, " step=[%d]", numbers[n])
		}
		if o.Rows != nil {
			fmt.Fprintf(&text, " estimatedRows=[%s]", rounded(o.Rows(n)))
		}
		text.WriteString(o.Meters[runs].String() + "\n")
		for _, in := range runs.Inputs {
			write(in, depth+1)
		}
	}
	write(top, 0)
	return text.String()
}

// details are the arguments of a node in EXPLAIN.
func (p *Plan) details(n *logical.Node, changelog bool) (all []string) {
	if n.Text != "" {
		all = append(all, n.Text)
	}
	all = append(all, p.of(n).notes...)
	if changelog && n.Updating {
		all = append(all, "changelogMode=[I,UB,UA,D]")
	} else if changelog {
		all = append(all, "changelogMode=[I]")
	}
	if hasTTL(n) {
		ttls := make([]string, len(n.State.TTLs))
		for i, ttl := range n.State.TTLs {
			ttls[i] = (time.Duration(ttl) * time.Millisecond).String()
		}
		all = append(all, "stateTTL=["+strings.Join(ttls, ", ")+"]")
	}
	if c := p.changeCost(n); c.reads != "" {
		all = append(all, "changeCost=["+c.reads+"]")
	}
	if r, ok := p.retention(n); ok {
		all = append(all, "stateBound=["+string(r.Bound)+"]")
	}
	return all
}

func hasTTL(n *logical.Node) bool {
	return slices.ContainsFunc(n.State.TTLs, func(ttl flow.Time) bool { return ttl > 0 })
}

// rounded writes an estimate with two significant digits.
func rounded(rows float64) string {
	const plainBelow = 1e15
	// FormatFloat has written it.
	rows, _ = strconv.ParseFloat(strconv.FormatFloat(rows, 'g', 2, 64), 64)
	if rows < plainBelow {
		return strconv.FormatFloat(rows, 'f', 0, 64)
	}
	return fmt.Sprint(rows)
}

// retention returns what the operator of n declares of its state. ok is false if it has no keyed state, and in batch
// mode.
func (p *Plan) retention(n *logical.Node) (r exec.Retention, ok bool) {
	sink := logical.OpOf[logical.SinkOp](n)
	keyed := sink != nil && sink.Stored || n.HasKeyedState()
	if p.planner.Settings.Batch || !keyed || p.of(n).retired || p.replaced(n) != n {
		return r, false
	}
	op, ok := p.factory(n)().(exec.Retainer)
	if !ok {
		return r, false
	}
	return op.Retention(), true
}

// Growth is an operator whose state nothing bounds, on input that does not end.
type Growth struct {
	// Operator is its name in the job.
	Operator string
	// Keeps is what it keeps, and Cure what the user can do about it.
	Keeps, Cure string
	// IgnoresTTL says that a time to live is set, and does not remove that state.
	IgnoresTTL bool
}

// Growth lists such operators, in the order of the data flow. It leaves out the state that a materialized table is meant to
// have, unless that defeats a time to live.
func (p *Plan) Growth() (all []Growth) {
	seen := map[*logical.Node]bool{}
	var visit func(n *logical.Node)
	visit = func(n *logical.Node) {
		if seen[n] {
			return
		}
		seen[n] = true
		for _, in := range p.running(n) {
			visit(in)
		}
		if r, ok := p.retention(n); ok && r.Bound == exec.Unbounded && !p.bounded(n) {
			ignoresTTL := r.IgnoresTTL && (p.planner.Settings.TTL > 0 || hasTTL(n))
			if ignoresTTL || !p.keepsTableRows(n) {
				all = append(all, Growth{about(n).Title, r.Keeps, r.Advice, ignoresTTL})
			}
		}
	}
	for _, s := range p.sinks {
		visit(s)
	}
	return all
}
