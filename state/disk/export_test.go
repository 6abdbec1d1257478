package disk

import "github.com/weirstream/weir/state"

// OpenOn is Open on another file system.
var OpenOn = openOn

// SubtaskWith is Subtask with memory of its own.
func (s *Store) SubtaskWith(b *state.Budget) *state.Cold { return state.NewCold(newArea(s), b) }

// Shrink makes pages, partitions and files so small that a few hundred entries need many of each.
func (s *Store) Shrink() { s.sizes = sizes{page: 64, ripe: 128, partition: 512, segment: 2048} }
