package jars

import (
	"context"
	"slices"
)

// This file has a chain's calls to its JVM. A call normally returns with its reply. But an operator may wait for the
// job's coordinator in any of them, and the response is a message to the subtask. So while a response is due, a call
// returns early, the chain is blocked, and later calls are queued (I1).

// calls is a chain's state for that.
type calls struct {
	due     int  // responses of the coordinator
	waiting bool // a call has returned before its replyDone
	queue   []queuedCall
	// responses reaches the JVM while the thread of the chain's own session waits. It is nil before the first request.
	responses *session
}

type queuedCall struct {
	request frame
	then    func(*body)
}

// busy reports whether a call would be queued. Nothing may run between the JVM's snapshot and its barrier.
func (c *chain) busy() bool { return c.waiting || len(c.queue) > 0 || c.barrier == prepared }

// call gives the body of replyDone to then, which may be nil. It does not keep request, which follows all input so far.
func (c *chain) call(request *frame, then func(*body)) {
	c.sendInput()
	if c.busy() {
		c.queue = append(c.queue, queuedCall{slices.Clone(*request), then})
		return
	}
	c.must(c.session.send(*request))
	c.await(then)
}

func (c *chain) await(then func(*body)) {
	for c.due == 0 {
		if r, err := c.session.next(nil); c.receive(r, err, then) {
			return
		}
	}
	c.waiting = true
	c.task.ShipOutput() // the response may depend on what the operator has just emitted
	var r reply
	var err error
	c.task.Go(func(stop <-chan struct{}) { r, err = c.session.next(stop) }, func() {
		c.waiting = false
		if !c.receive(r, err, then) {
			c.await(then)
		}
		c.callQueued()
	})
}

// receive reports whether r has ended its call.
func (c *chain) receive(r reply, err error, then func(*body)) bool {
	c.must(err)
	done, err := r.dispatch(c.onPartial)
	c.must(err)
	if done != nil && then != nil {
		then(done)
		c.must(done.err)
	}
	return done != nil
}

func (c *chain) callQueued() {
	for len(c.queue) > 0 && !c.waiting && c.barrier != prepared {
		next := c.queue[0]
		c.queue = slices.Delete(c.queue, 0, 1)
		c.must(c.session.send(next.request))
		c.await(next.then)
	}
}

// expectResponse is called for each eventRequest. The end of the second session fails the requests that are left, so
// that their operators can close.
func (c *chain) expectResponse(ticket int64) {
	c.due++
	if c.responses == nil {
		c.responses = newSession(c.session.ctx)
		context.AfterFunc(c.session.ctx, c.responses.Stop)
		c.must(c.responses.connect(c.launch))
		_, err := c.responses.call(*c.answer.begin(opListen).int64(ticket), nil)
		c.must(err)
	}
}

func (c *chain) respond(response []byte) {
	c.due--
	_, err := c.responses.call(append(*c.answer.begin(opRespond), response...), nil)
	c.must(err)
}
