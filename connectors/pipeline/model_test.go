package pipeline

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
)

// TestFilteredCopyEqualsModel applies random changes, and compares what the sink would hold with the transform of the source's rows.
func TestFilteredCopyEqualsModel(t *testing.T) {
	const file = "transform: [{source-table: public.t, projection: 'id * 10 AS k, n + 1 AS m', primary-keys: k, filter: m > 2 AND id <> 3}]"
	change := regexp.MustCompile(`\[(\d+), (\w+)\]`)
	for seed := range uint64(20) {
		random, source, script := rand.New(rand.NewPCG(seed, 0)), map[int]int{}, []string{"t has *id integer, n integer"}
		for range 40 {
			id, to, n := 1+random.IntN(5), 1+random.IntN(5), random.IntN(4)
			was, exists := source[id]
			old := fmt.Sprintf("%d|%s", id, []string{fmt.Sprint(was), "?"}[random.IntN(2)])
			_, taken := source[to]
			delete(source, id)
			switch kind := random.IntN(5); {
			case !exists || kind == 0:
				source[id], script = n, append(script, fmt.Sprintf("t %s %d|%d", map[bool]string{true: "reads", false: "+"}[exists], id, n))
			case kind == 1:
				script = append(script, "t - "+old)
			case kind == 2:
				source[id], script = n, append(script, fmt.Sprintf("t ~ -> %d|%d", id, n))
			default:
				if taken {
					to = id
				}
				source[to], script = n, append(script, fmt.Sprintf("t ~ %s -> %d|%d", old, to, n))
			}
		}
		got, want := map[string]string{}, map[string]string{}
		for _, line := range runScenario(t, file, script) {
			rows := change.FindAllStringSubmatch(line, -1)
			for i, row := range rows {
				if got[row[1]] = row[2]; i < len(rows)-1 || strings.HasSuffix(line, "DELETE") {
					delete(got, row[1])
				}
			}
		}
		for id, n := range source {
			if n+1 > 2 && id != 3 {
				want[fmt.Sprint(id*10)] = fmt.Sprint(n + 1)
			}
		}
		if !maps.Equal(got, want) {
			t.Errorf("seed %d: got %v, want %v after %q", seed, got, want, script)
		}
	}
}
