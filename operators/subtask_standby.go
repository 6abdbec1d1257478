package operators

import (
	"fmt"

	"github.com/weirstream/weir/flow"
)

// standby holds what the operators of a subtask have put off while the previous attempt still runs. See TaskSpec.Standby.
type standby struct {
	connects []func(flow.Attempt) error
}

// connect runs the part of Open that reaches other systems: at once, or in TaskRunner.Activate for a standby. Two
// attempts must never be connected together, because a sink aborts the transactions of earlier attempts when it opens.
func (c *Context) connect(open func() error) error {
	if c.standby == nil {
		return open()
	}
	c.standby.connects = append(c.standby.connects, func(a flow.Attempt) error {
		c.Attempt = a
		if err := open(); err != nil {
			return fmt.Errorf("%s: %w", c.Name, err)
		}
		return nil
	})
	return nil
}

// Activate opens the sinks and the source of a standby, which runs as attempt a from now on. The host calls Close if it fails.
func (t *TaskRunner) Activate(a flow.Attempt) error {
	for _, ctx := range t.chain.ctxs {
		ctx.Attempt = a
	}
	for _, connect := range t.standby.connects {
		if err := connect(a); err != nil {
			return err
		}
	}
	t.standby.connects = nil
	return nil
}
