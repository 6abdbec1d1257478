package workpool

import (
	"slices"
	"time"
)

// A worker's queue has one lane that all light jobs share, and one for each heavy job. The lane that has had the least CPU time goes
// next, so a job gains nothing from more subtasks or from longer turns. A job that is alone in its pool counts as light.

const (
	// A job is heavy on a worker while it is more than lightBurst nanoseconds of CPU time ahead of 1/lightShare of a core.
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
	recent bucket // of its job on this worker, including the turns in the light lane
}

func (l *lane) heavy(now int64) bool { return l.recent.exceeds(now, lightShare*lightBurst) }

// bucket is a leaky bucket, stored as the reading of Clock.Nanos at which it will be empty.
type bucket int64

func (b *bucket) add(now, nanos int64)          { *b = bucket(min(max(int64(*b), now)+nanos, now+maxDebt)) }
func (b *bucket) exceeds(now, nanos int64) bool { return int64(*b)-now > nanos }

// queue holds the tasks of one worker.
type queue struct {
	light   lane
	waiting []*lane // the lanes that have tasks
	length  int     // tasks in all lanes
	served  int64   // the highest virtual time at which a lane was next
}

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

// charge advances virtual time by the CPU time of a turn from a lane. Most of a long turn counts against its job's own lane in any
// case, or all light jobs would wait for it afterwards.
func (q *queue) charge(from, own *lane, cpu int64) {
	if from == &q.light {
		shared := min(cpu, 2*turnTime)
		from.served = min(from.served+shared/lightWeight, q.served+maxDebt)
		own.served = max(own.served, q.served-maxCredit)
		cpu -= shared
	}
	own.served = min(own.served+cpu, q.served+maxDebt)
}
