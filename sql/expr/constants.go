package expr

import (
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/sql/types"
)

// constantsStep is by how many bytes the constants of a plan grow between two checks of the budget.
const constantsStep = 256 << 10

// Constants counts the values that a planner has computed in advance, and that its plan keeps, towards a node's budget. One goroutine may
// use it. A nil Constants has no limit.
type Constants struct {
	pool        *scratch.Pool
	hold        func(bytes int64) error
	total, held int64
}

// NewConstants returns nil unless pool is a share of a node's budget.
func NewConstants(pool *scratch.Pool) *Constants {
	if pool.SharedBudget() == 0 {
		return nil
	}
	return &Constants{pool: pool, hold: pool.Holder()}
}

// fold computes a call of constants within budget, and counts the result.
func (c *Constants) fold(budget *Budget, call *Call, env *Env) (types.Value, error) {
	if c != nil && c.total-c.held >= constantsStep { // the planning must end, and takes no more memory until then
		if err := c.pool.Check(); err != nil {
			return nil, err
		}
	}
	v, err := evaluateWithin(budget, call, env)
	if err != nil || c == nil {
		return v, err
	}
	c.total += valueBytes(call.T, v, false)
	if c.total-c.held < constantsStep {
		return v, nil
	}
	if err := c.hold(c.total); err != nil {
		return nil, err
	}
	c.held = c.total
	return v, nil
}

// largeBudget is for a call whose result may be as large as that of a row.
func (c *Constants) largeBudget() *Budget {
	budget := &Budget{}
	if c != nil {
		budget = NewBudget(c.pool)
	}
	budget.Begin(1)
	return budget
}
