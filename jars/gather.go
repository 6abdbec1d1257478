package jars

import (
	"time"

	"github.com/weirstream/weir/flow"
)

// A request costs as much as hundreds of simple records, and each shuffle divides a batch among its channels. So a chain
// joins small batches and watermarks into one opInput. It waits for more only shortly after its last request, so a
// lone record passes at once.
const (
	// gatherElements is the number of elements from which a request is worth its cost.
	gatherElements = 4096
	// gatherTime bounds the work in gathered elements, for which a barrier waits.
	gatherTime = 20 * time.Millisecond
	// gapPerChain, times the chains of the job, is the least time between two small requests of one chain. A slot has a
	// subtask of each chain, so it makes about 1,000 such requests a second, unless the buffer timeout demands more.
	gapPerChain = time.Millisecond
)

// gathered is the next opInput.
type gathered struct {
	request  frame
	elements int
	limit    int   // of elements, by the duration of the last request
	sent     int64 // Clock.Nanos at the start of the last request
}

// add returns the request, for the caller to append one element.
func (g *gathered) add(kind int) *frame {
	if g.elements == 0 {
		g.request.begin(opInput)
	}
	g.elements++
	return g.request.int8(kind)
}

// addRecords appends records until the request has frameBytes, and returns their number.
func (g *gathered) addRecords(input int, values []record, times []flow.Time) (n int) {
	if g.elements == 0 {
		g.request.begin(opInput)
	}
	f := g.request
	for ; n < len(values) && len(f) < frameBytes; n++ {
		f = be.AppendUint64(append(f, elementRecord, byte(input)), uint64(times[n]))
		f = append(be.AppendUint32(f, uint32(len(values[n].Data))), values[n].Data...)
	}
	g.request, g.elements = f, g.elements+n
	return n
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
	c.input.sent = c.ctx.Clock.Nanos()
	c.call(&c.input.request, c.afterInput)
	if !c.busy() {
		c.input.limit = int(min(gatherElements, int64(n)*int64(gatherTime)/max(1, c.ctx.Clock.Nanos()-c.input.sent)))
	}
}

// Flush implements operators.Flusher.
func (c *chain) Flush() {
	if c.input.elements == 0 {
		return
	}
	gap := min(time.Duration(len(c.plan.Vertices))*gapPerChain, time.Duration(c.plan.BufferTimeout)*time.Millisecond)
	wait := gap - time.Duration(c.ctx.Clock.Nanos()-c.input.sent)
	if wait >= time.Millisecond {
		c.task.WakeAt(c.ctx.Clock.Now() + flow.Time(wait.Milliseconds()))
		return
	}
	c.sendGathered()
}

// ProcessingTime ends the wait that Flush has begun. The operators' timers are in the JVM.
func (c *chain) ProcessingTime(flow.Time) bool {
	c.sendGathered()
	return true
}

// sendGathered also asks for the turn that ships the output.
func (c *chain) sendGathered() {
	if c.input.elements > 0 {
		c.sendInput()
		c.ctx.Wake()
	}
}
