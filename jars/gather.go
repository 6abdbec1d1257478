package jars

import "time"

// A request costs as much as hundreds of simple records, and each shuffle divides a batch among its channels. So a chain
// joins the small batches and the watermarks that have already arrived into one opInput. It never waits for more.
const (
	// gatherElements is the number of elements from which a request is worth its cost.
	gatherElements = 4096
	// gatherTime bounds the work in gathered elements, for which a barrier waits.
	gatherTime = 20 * time.Millisecond
)

// gathered is the next opInput.
type gathered struct {
	request  frame
	elements int
	limit    int // of elements, by the duration of the last request
}

// add returns the request, for the caller to append one element.
func (g *gathered) add(kind int) *frame {
	if g.elements == 0 {
		g.request.begin(opInput)
	}
	g.elements++
	return g.request.int8(kind)
}

// sendIfEnough follows each batch and watermark. An operator with separate inputs may pause one after any element.
func (c *chain) sendIfEnough() {
	if c.input.elements >= c.input.limit || c.opened.SeparateInputs {
		c.sendInput()
	}
}

func (c *chain) sendInput() {
	n := c.input.elements
	if n == 0 {
		return
	}
	c.input.elements, c.input.limit = 0, 0
	begun := c.ctx.Clock.Nanos()
	c.call(&c.input.request, c.afterInput)
	if !c.busy() {
		c.input.limit = int(min(gatherElements, int64(n)*int64(gatherTime)/max(1, c.ctx.Clock.Nanos()-begun)))
	}
}

// Flush implements operators.Flusher. The subtask needs another turn to ship the output.
func (c *chain) Flush() {
	if c.input.elements > 0 {
		c.sendInput()
		c.ctx.Wake()
	}
}
