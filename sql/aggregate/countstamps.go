package aggregate

import (
	"maps"
	"strings"

	"github.com/weirstream/weir/flow"
)

// This file lets the stamp of a value follow its entry of a Counts out of the accumulator, and back.

func takeStamp[T comparable](stamps map[T]flow.Time, v T) (flow.Time, bool) {
	at, ok := stamps[v]
	delete(stamps, v)
	return at, ok
}

// Shrink frees the memory of the stamps that were taken.
func (s *Stamps) Shrink() { s.Ints, s.Strings = shrunk(s.Ints), shrunk(s.Strings) }

func shrunk[T comparable](stamps map[T]flow.Time) map[T]flow.Time {
	if len(stamps) == 0 {
		return nil
	}
	return maps.Collect(maps.All(stamps))
}

func (*seenCounts) TakeStamp(s *Stamps, key string) (flow.Time, bool) {
	return takeStamp(s.Ints, intAt(key))
}

func (*seenCounts) SetStamp(s *Stamps, key string, at flow.Time) { s.ints()[intAt(key)] = at }

// stringStamps is for a Counts whose keys are also those of its stamps.
type stringStamps struct{}

func (stringStamps) TakeStamp(s *Stamps, key string) (flow.Time, bool) {
	return takeStamp(s.Strings, key)
}

func (stringStamps) SetStamp(s *Stamps, key string, at flow.Time) {
	s.strings()[strings.Clone(key)] = at
}

func (c *bestsCounts[T]) TakeStamp(s *Stamps, key string) (flow.Time, bool) {
	return takeStamp(stampsOf[T](s), c.decode(key))
}

func (c *bestsCounts[T]) SetStamp(s *Stamps, key string, at flow.Time) {
	stampsOf[T](s)[c.decode(key)] = at
}

func stampsOf[T int64 | string](s *Stamps) map[T]flow.Time {
	if _, ok := any(*new(T)).(int64); ok {
		return any(s.ints()).(map[T]flow.Time)
	}
	return any(s.strings()).(map[T]flow.Time)
}
