package workpool

import (
	"slices"
	"time"
)

// This file decides which of a worker's waiting tasks runs next, so that jobs share the worker's core fairly. The terms
// are:
//
//   - A job is heavy on a worker while it has recently used more than a tenth of a core there, and light otherwise. A
//     job that is alone in its pool counts as light.
//   - A lane is a FIFO queue of tasks. All light jobs share one lane, and each heavy job has its own. Worker.laneFor
//     chooses the lane of a task.
//   - A lane's virtual time is the CPU time that it has been charged. The light lane is charged only 1/lightWeight of
//     what it uses.
//
// The lane with the lowest virtual time goes next, so a job gains nothing from more subtasks or from longer turns. The
// queue has a virtual time too, which follows that of the lanes that it picks. A lane that begins to wait is at most
// maxCredit behind it, so a job cannot save up time while it is idle. No lane gets more than maxDebt ahead of it.

const (
	// A job may use 1/lightShare of a core, and lightBurst nanoseconds of CPU time on top of that, before it is heavy.
	lightShare, lightBurst = 10, int64(10 * time.Millisecond)
	// lightWeight is how many times the CPU time of one heavy job the light jobs may take together.
	lightWeight = 4
	// maxCredit is how many nanoseconds a lane can save up while it is empty: enough for a wave to pass without interruption.
	maxCredit = int64(10 * time.Millisecond)
	// maxDebt is for how many nanoseconds past work counts against a job, at most.
	maxDebt = int64(time.Second)
)

// task is a function that waits for its turn. The zero value stands for none.
type task struct {
	run    func()
	client *Client // nil for the pool's own
	since  int64   // when a client has scheduled it, in Clock.Nanos
	lane   *lane   // in which it has waited; nil in a burst
}

// lane is a FIFO queue of tasks. Its worker's mutex guards it.
type lane struct {
	tasks  []task // the waiting ones are tasks[head:]
	head   int
	served int64  // virtual time: the weighted nanoseconds of CPU time that it has had
	recent bucket // the recent CPU time of its job on this worker, also from turns in the light lane
}

// heavy reports whether the lane's job is heavy. Client.charge adds lightShare nanoseconds to recent for each
// nanosecond of CPU time. So the bucket fills only while the job uses more than 1/lightShare of a core.
func (l *lane) heavy(now int64) bool { return l.recent.exceeds(now, lightShare*lightBurst) }

// bucket is a leaky bucket that holds up to maxDebt nanoseconds, and loses one with each nanosecond that passes. It is
// stored as the reading of Clock.Nanos at which it will be empty.
type bucket int64

func (b *bucket) add(now, nanos int64)          { *b = bucket(min(max(int64(*b), now)+nanos, now+maxDebt)) }
func (b *bucket) exceeds(now, nanos int64) bool { return int64(*b)-now > nanos }

// queue holds the tasks of one worker.
type queue struct {
	light   lane
	waiting []*lane // the lanes that have tasks
	length  int     // tasks in all lanes
	served  int64   // the queue's virtual time: the highest that a lane has had when pop picked it
}

// push appends a task to a lane. If the lane was empty, it begins to wait, with at most maxCredit saved up.
func (q *queue) push(l *lane, t task) {
	if len(l.tasks) == 0 {
		l.served = max(l.served, q.served-maxCredit)
		q.waiting = append(q.waiting, l)
	} else if l.head > 0 && len(l.tasks) == cap(l.tasks) { // compact the lane instead of growing it
		n := copy(l.tasks, l.tasks[l.head:])
		clear(l.tasks[n:])
		l.tasks, l.head = l.tasks[:n], 0
	}
	t.lane = l
	l.tasks = append(l.tasks, t)
	q.length++
}

// pop removes and returns the task whose turn it is, if any.
func (q *queue) pop() task {
	if q.length == 0 {
		return task{}
	}
	next := 0
	for i, l := range q.waiting {
		if l.served < q.waiting[next].served {
			next = i
		}
	}
	q.served = max(q.served, q.waiting[next].served)
	return q.take(next)
}

// take removes and returns the oldest task of q.waiting[i].
func (q *queue) take(i int) task {
	l := q.waiting[i]
	t := l.tasks[l.head]
	l.tasks[l.head] = task{}
	l.head++
	q.length--
	if l.head == len(l.tasks) {
		l.tasks, l.head = l.tasks[:0], 0
		q.waiting = slices.Delete(q.waiting, i, i+1)
	}
	return t
}

// charge adds the CPU time of a finished turn to the lanes' virtual times. from is the lane in which the task has
// waited, and own is the lane of its job. The light lane pays for at most 2*turnTime of a turn, and the job's own lane
// for the rest. Otherwise one long turn would delay all light jobs afterwards.
func (q *queue) charge(from, own *lane, cpu int64) {
	if from == &q.light {
		shared := min(cpu, 2*turnTime)
		from.served = min(from.served+shared/lightWeight, q.served+maxDebt)
		own.served = max(own.served, q.served-maxCredit)
		cpu -= shared
	}
	own.served = min(own.served+cpu, q.served+maxDebt)
}
