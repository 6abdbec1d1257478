package keycache

import "time"

// Cache holds the results of lookups. It is not safe for concurrent use.
type Cache[K comparable, V any] struct {
	// Size is the most keys; 0 or less disables the cache.
	Size int
	// AfterWrite and AfterAccess expire a key that long after Put, and after the last Put or Get. 0 is no limit.
	AfterWrite, AfterAccess time.Duration

	entries map[K]*cached[V]
}

type cached[V any] struct {
	value         V
	written, read time.Time
}

func (c *Cache[K, V]) expired(e *cached[V], now time.Time) bool {
	return c.AfterWrite > 0 && now.Sub(e.written) >= c.AfterWrite || c.AfterAccess > 0 && now.Sub(e.read) >= c.AfterAccess
}

// Get returns the value of a key that has not expired.
func (c *Cache[K, V]) Get(key K, now time.Time) (v V, ok bool) {
	e := c.entries[key]
	if e == nil || c.expired(e, now) {
		return v, false
	}
	e.read = now
	return e.value, true
}

// Put stores a value. A full cache first drops its expired keys, and then arbitrary ones until a tenth of it is free.
func (c *Cache[K, V]) Put(key K, v V, now time.Time) {
	if c.Size <= 0 {
		return
	}
	if c.entries == nil {
		c.entries = map[K]*cached[V]{}
	}
	if len(c.entries) >= c.Size && c.entries[key] == nil {
		for k, e := range c.entries {
			if c.expired(e, now) {
				delete(c.entries, k)
			}
		}
		for k := range c.entries {
			if len(c.entries) < c.Size-c.Size/10 {
				break
			}
			delete(c.entries, k)
		}
	}
	c.entries[key] = &cached[V]{v, now, now}
}
