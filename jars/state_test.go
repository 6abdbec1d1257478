package jars

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

func TestChangesOfOneKeyKeepTheirOrder(t *testing.T) {
	const groups = 4
	key, err := entryKey(groups)
	if err != nil {
		t.Fatal(err)
	}
	server := tableServer{key: key, groups: flow.KeyGroupRange{To: groups}}
	table := state.NewKeyedTable(key, codec.MustFor[string](), server.groups, groups)
	server.tables = append(server.tables, table)
	random, want := rand.New(rand.NewPCG(1, 1)), map[string]string{}
	for _, changes := range []int{1, batchEntries - 1, batchEntries, batchEntries + 1, 5 * batchEntries} {
		request := new(frame).int16(0)
		for i := range changes {
			key, present := fmt.Sprintf("\x00%c%d", random.IntN(groups), random.IntN(50)), random.IntN(3) > 0
			request.text(key).bool(present)
			delete(want, key)
			if present {
				want[key] = fmt.Sprint(i)[1:] // some are empty
				request.text(want[key])
			}
		}
		b, got := body{rest: *request}, map[string]string{}
		server.answer(replyChanges, &b, nil)
		clear(*request) // the table must not keep the frame alive
		table.Read(0, math.MaxInt, func(k, v *string) bool { got[*k] = *v; return true })
		if b.err != nil || !maps.Equal(got, want) {
			t.Fatalf("after %d changes: %v, and the table has %q, want %q", changes, b.err, got, want)
		}
	}
}
