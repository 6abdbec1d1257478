package schemaregistry

import (
	"context"
	"fmt"
	"time"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

const (
	// maxSchemas bounds the schemas that a Cache remembers. A topic has few, but bad messages may name any number.
	maxSchemas = 1000
	// firstPause doubles up to lastPause between the requests for an unknown ID, which makes 3.1 s in all. A node of
	// the registry may lag behind the one at which a producer has registered a schema.
	firstPause, lastPause = 100 * time.Millisecond, 1600 * time.Millisecond
	// maxWaits is for how many IDs a Cache waits in vain within waitsPeriod, in milliseconds. Otherwise bad messages
	// with ever new IDs would stall the job.
	maxWaits, waitsPeriod = 5, 60_000
	// missTime is for how many milliseconds an ID remains unknown before the registry is asked again.
	missTime = 1000
)

// Cache has what a reader makes of each schema that its messages name. It is for one goroutine.
type Cache[T any] struct {
	client *Client
	build  func(*Schema) (T, error)
	known  map[uint32]cached[T]
	now    func() flow.Time
	pause  func(time.Duration)
	// waits is the number of futile waits since waitsFrom.
	waits     int
	waitsFrom flow.Time
}

type cached[T any] struct {
	value T
	err   error
	// missing says that the registry did not have the schema, or one that it refers to, at the time asked.
	missing bool
	asked   flow.Time
}

// NewCache makes a Cache that calls build once for each schema.
func NewCache[T any](client *Client, build func(*Schema) (T, error)) *Cache[T] {
	return &Cache[T]{client: client, build: build, known: map[uint32]cached[T]{}, now: timeservice.Wall{}.Now, pause: func(d time.Duration) {
		ctx, cancel := context.WithTimeout(context.Background(), d)
		defer cancel()
		<-ctx.Done()
	}}
}

// Get returns what was built for a schema. An error is the fault of the message, unless format.IsUnavailable says otherwise.
func (c *Cache[T]) Get(id uint32) (T, error) {
	entry, seen := c.known[id]
	if seen && (!entry.missing || c.now()-entry.asked < missTime) {
		return entry.value, entry.err
	}
	s, err := c.client.ByID(int(id))
	if isMissing(err) && !seen {
		s, err = c.await(int(id), err)
	}
	entry = cached[T]{missing: isMissing(err), asked: c.now()}
	if err == nil {
		entry.value, err = c.build(s)
	}
	if format.IsUnavailable(err) {
		return entry.value, err
	} else if err != nil {
		entry.err = fmt.Errorf("schema %d: %w", id, err)
	}
	if len(c.known) == maxSchemas {
		clear(c.known)
	}
	c.known[id] = entry
	return entry.value, entry.err
}

// await asks again for a schema that the registry has answered with the error missing.
func (c *Cache[T]) await(id int, missing error) (*Schema, error) {
	if now := c.now(); now-c.waitsFrom >= waitsPeriod {
		c.waits, c.waitsFrom = 0, now
	}
	if c.waits == maxWaits {
		return nil, missing
	}
	for pause := firstPause; pause <= lastPause; pause *= 2 {
		c.pause(pause)
		if s, err := c.client.ByID(id); !isMissing(err) {
			return s, err
		}
	}
	c.waits++
	return nil, missing
}
