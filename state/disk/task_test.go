package disk_test

import (
	"flag"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

var seeds = flag.Int("seeds", 7, "how many seeds the tests of faults play")

// task is the keyed state of a process function.
type task struct {
	state.Scope
	cold  *state.Cold
	b     *state.KeyedBackend[string]
	key   string
	value state.Value[int64]
	list  state.List[int64]
	table state.Map[string, int64]
}

func (t *task) StateBackend() *state.Backend { return &t.b.Backend }
func (t *task) StateScope() *state.Scope     { return &t.Scope }

func (t *task) at(k string) *task {
	t.key = k
	t.b.At(&t.Scope, flow.HashString(k), &t.key)
	return t
}
