package jars

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/weirstream/weir/operators"
)

// collectTime is how long a request of executeAndCollect waits for its sink. The program then asks again.
const collectTime = 5 * time.Second

// results answers the requests of the program that has submitted a job, for one attempt. RunningJob.java makes them.
type results struct {
	plan     *plan
	subtasks []operators.Address
	send     func(to operators.Address, event []byte)
	closed   chan struct{}

	// mu guards the fields below.
	mu           sync.Mutex
	accumulators map[operators.Address][]byte
	final        int // the subtasks that have closed their operators
	ticket       int64
	waiting      map[int64]chan []byte // by ticket
}

func (p *plan) newResults(parallelismOf func(uid string) int, send func(to operators.Address, event []byte)) operators.Results {
	return &results{
		plan: p, subtasks: p.subtasks(parallelismOf), send: send, closed: make(chan struct{}),
		accumulators: map[operators.Address][]byte{}, waiting: map[int64]chan []byte{},
		ticket: rand.Int64(), // a sink may still answer the requests of the previous master
	}
}

func (p *plan) subtasks(parallelismOf func(uid string) int) (all []operators.Address) {
	for _, v := range p.Vertices {
		for i := range parallelismOf(v.UID) {
			all = append(all, operators.Address{UID: v.UID, Subtask: i})
		}
	}
	return all
}

func isResult(event []byte) bool {
	return len(event) > 0 && (event[0] == eventAccumulators || event[0] == eventCollect)
}

// Deliver implements operators.Results.
func (r *results) Deliver(from operators.Address, event []byte) {
	b := &body{rest: event}
	if b.int8() == eventAccumulators {
		r.accumulated(from, b)
	} else {
		r.collected(b)
	}
}

// Close implements operators.Results.
func (r *results) Close() { close(r.closed) }

func (r *results) accumulated(from operators.Address, event *body) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if event.bool() {
		r.final++
	}
	r.accumulators[from] = event.rest
}

func (r *results) collected(event *body) {
	r.mu.Lock()
	defer r.mu.Unlock()
	ticket := event.int64()
	if answer := r.waiting[ticket]; answer != nil {
		delete(r.waiting, ticket)
		answer <- event.rest
	}
}

// Request implements operators.Results. A request begins with the kind of the events that answer it.
func (r *results) Request(ctx context.Context, request []byte) ([]byte, error) {
	switch b := (&body{rest: request}); b.int8() {
	case eventAccumulators:
		r.mu.Lock()
		defer r.mu.Unlock()
		answer := new(frame).bool(r.final == len(r.subtasks))
		for _, subtask := range r.subtasks {
			answer.bytes(r.accumulators[subtask])
		}
		return *answer, nil
	case eventCollect:
		index, step, offset, version := b.int16(), b.int16(), b.int64(), b.bytes()
		if b.err == nil && index < len(r.plan.Vertices) {
			return r.collect(ctx, r.plan.Vertices[index].UID, new(frame).int16(step).int64(offset).bytes(version)), nil
		}
	}
	return nil, errors.New("the coordinator of a jar's job does not understand this request")
}

// collect returns nothing if the sink does not answer. The request must not wait for a checkpoint, because a full sink
// takes no barrier until its records are collected.
func (r *results) collect(ctx context.Context, uid string, request *frame) []byte {
	answer := make(chan []byte, 1)
	r.mu.Lock()
	r.ticket++
	ticket := r.ticket
	r.waiting[ticket] = answer
	r.mu.Unlock()
	r.send(operators.Address{UID: uid}, append(*new(frame).int8(eventCollect).int64(ticket), *request...))
	select {
	case records := <-answer:
		return records
	case <-r.closed:
	case <-ctx.Done():
	case <-time.After(collectTime):
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.waiting, ticket)
	return nil
}
