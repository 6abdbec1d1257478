package jars

import "github.com/weirstream/weir/flow"

// FlushBatch implements operators.Batcher.
func (c *chain) FlushBatch() { c.sendInput() }

// Account implements operators.Accountable.
func (*chain) Account() (flow.Outcome, string) {
	return flow.Consumed, "passed to the operators in the JVM, which have sent no record on in that call"
}
