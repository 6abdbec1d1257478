package operators

import (
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/scratch"
)

// This file supports batch operators, which collect an input to its end before they emit, and keep it in no snapshot.

// InputEnder is implemented by heads of chains that act on the end of one input while another goes on.
type InputEnder interface {
	// EndInput is called when no more records will come to an input. It is not called for the input that ends last.
	EndInput(input int)
}

// OpenScratch returns the memory and the temporary files of a batch operator, which must close them.
func (c *Context) OpenScratch() *scratch.Space {
	return c.Scratch.Open(func(err error) {
		err = fmt.Errorf("%s: %w", c.Name, err)
		if e, ok := errors.AsType[*scratch.Error](err); ok && e.Full() {
			err = connectors.Permanent(err) // another attempt would need the same space
		}
		c.Fail(err)
	}, c.Stopped)
}

// BatchSnapshot is the Snapshot of a batch operator: there is nothing to add at the end of the input, and no way to resume before.
func BatchSnapshot(b flow.Barrier) error {
	if b.Kind == flow.Final || b.Kind == flow.Commit {
		return nil
	}
	return mistakef("a batch operator cannot take part in a checkpoint before the end of its input: upgrade the cluster's nodes")
}

// deferInputs stops taking the lanes of some inputs until another input has ended.
func (t *TaskRunner) deferInputs(inputs []int) {
	for lane, input := range t.lanes {
		if slices.Contains(inputs, input) {
			t.host.Hold(lane)
			t.deferring = true
		}
	}
}

// laneEnded handles the end of a lane that is not the last.
func (t *TaskRunner) laneEnded(lane int) {
	head, ok := t.chain.Head().(InputEnder)
	if !ok {
		return
	}
	input := t.lanes[lane]
	for other := range t.lanes {
		if t.lanes[other] == input && !t.gate.ended[other] {
			return
		}
	}
	head.EndInput(input)
	t.pause()
	if t.deferring {
		t.deferring = false
		t.host.Release()
	}
}
