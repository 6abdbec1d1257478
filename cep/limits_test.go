package cep_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/cep"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

// The limits that docs/go/cep.md states, at each and past it. A trial returns its number of matches.
func TestLimits(t *testing.T) {
	count := func(p cep.Pattern[Payment], events []Payment) (int, error) {
		job := stream.NewJob("limits")
		got, _, err := runJob(job, cep.Select(payments(job, events...), p, func(string, cep.Match[Payment]) string { return "" }), local.Config{})
		return len(got), err
	}
	small, large := []Payment{{"A", 1, 1}}, []Payment{{"A", 900, 1}}
	for name, c := range map[string]struct {
		limit, matches int
		refusal        string
		trial          func(n int) (int, error)
	}{
		"stages": {100_000, 1, "more than 100000 stages", func(n int) (int, error) {
			p := cep.Begin[Payment]("a").Where(isLarge).Next("b").Where(isSmall).Times(n - 1).Consecutive()
			return count(p, slices.Concat(large, slices.Repeat(small, n-1)))
		}},
		"candidates": {64, 1, "more than 64 stages", func(n int) (int, error) {
			p := cep.Begin[Payment]("first").Where(isLarge)
			for i := range n - 1 {
				p = p.Next(fmt.Sprint(i)).Where(isLarge).Optional()
			}
			return count(p.Next("last").Where(isSmall), slices.Concat(large, small))
		}},
		"partial matches": {1_000_000, 1_000_000, "key A: more than 1000000 partial matches", func(n int) (int, error) {
			return count(cep.Begin[Payment]("a").Where(isSmall).FollowedBy("b").Where(isLarge), slices.Concat(slices.Repeat(small, n), large))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			if testing.Short() && c.limit > 1000 {
				t.Skip("takes seconds")
			}
			if got, err := c.trial(c.limit); err != nil || got != c.matches {
				t.Errorf("at the limit: %d matches, %v", got, err)
			}
			if _, err := c.trial(c.limit + 1); err == nil || !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("past the limit: %v", err)
			}
		})
	}
}
