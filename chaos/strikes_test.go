package chaos

import (
	"maps"
	"testing"

	"github.com/weirstream/weir/web"
)

func TestEveryKindOfActorIsAVictim(t *testing.T) {
	tree := []web.Actor{{PID: "a", Kind: "node"}, {PID: "b", Kind: "service"}, {PID: "c", Kind: "service"}, {PID: "d", Kind: "a new kind"}}
	hits := map[string]int{}
	for i := range uint64(4) {
		a, _ := victim(tree, web.Panic, i/2, i)
		hits[a.PID]++
	}
	if want := map[string]int{"b": 1, "c": 1, "d": 2}; !maps.Equal(hits, want) {
		t.Errorf("got %v, want %v", hits, want)
	}
}
