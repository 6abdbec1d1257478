package s3

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"time"
)

// Pauses between the tries of a request.
const (
	firstPause = 50 * time.Millisecond
	maxPause   = 5 * time.Second
	maxTries   = 30 // more than RetryTimeout leaves room for, unless its pauses were cut
)

// call is one thing that is asked of a Bucket: for the words of its errors.
type call struct {
	op   string // "read", "write", …
	name string // of the blob or directory; "" is the whole store
}

func (c call) String() string {
	if c.name == "" {
		return c.op
	}
	return c.op + " " + c.name
}

// do makes a request until it succeeds, fails for good, or its time is up; then the error is in words for people. try is
// told whether an earlier try may have had its effect although no answer came.
func (s *Bucket) do(c call, try func(ctx context.Context, again bool) error) error {
	return s.within(s.options.RetryTimeout, c, try)
}

func (s *Bucket) within(limit time.Duration, c call, try func(ctx context.Context, again bool) error) error {
	all, cancel := context.WithTimeout(s.life, limit)
	defer cancel()
	var before error
	for n := 1; ; n++ {
		one, end := context.WithTimeout(all, s.options.RequestTimeout)
		err := try(one, n > 1)
		end()
		if n > 1 && all.Err() != nil && errors.Is(err, context.DeadlineExceeded) {
			err = before // this try had but the rest of the time: what is wrong, the one before it knows
		}
		before = err
		switch {
		case err == nil:
			return nil
		case s.life.Err() != nil:
			return fmt.Errorf("store: %v: %w", c, errClosed)
		case n == maxTries || !transient(err) || !s.pause(all, c.name, n):
			return s.explain(c, err, n)
		}
	}
}

// pause waits before try n+1. It reports whether there is time for one.
func (s *Bucket) pause(ctx context.Context, name string, n int) bool {
	wait, cancel := context.WithTimeout(ctx, jittered(s.token, name, n))
	defer cancel()
	<-wait.Done()
	return ctx.Err() == nil
}

// jittered doubles the pause with every try and spreads it over its second half, differently for each store and name, so
// that subtasks that failed together do not come back together.
func jittered(token, name string, n int) time.Duration {
	pause := min(firstPause<<min(n-1, 10), maxPause)
	h := fnv.New32a()
	fmt.Fprint(h, token, name, n)
	return pause/2 + time.Duration(h.Sum32()%1024)*(pause/2)/1024
}
