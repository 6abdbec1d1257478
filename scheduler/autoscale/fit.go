package autoscale

import "sort"

// Range is the parallelism that a unit may have, and the slot sharing groups that its vertices are in.
type Range struct {
	Lower, Upper int
	Groups       []string
}

// Fit gives each unit the highest parallelism in its range for which the job needs at most room slots. The largest units
// give way first. wanted is the number of slots for the upper bounds. If even the lower bounds need more than room, it
// returns those, and ok is false.
func Fit(ranges []Range, room int) (parallelism []int, wanted int, ok bool) {
	capped := func(most int) (all []int, slots int) {
		groups := map[string]int{}
		for _, r := range ranges {
			p := max(r.Lower, min(r.Upper, most))
			all = append(all, p)
			for _, g := range r.Groups {
				slots += max(0, p-groups[g])
				groups[g] = max(p, groups[g])
			}
		}
		return all, slots
	}
	highest := 0
	for _, r := range ranges {
		highest = max(highest, r.Upper)
	}
	_, wanted = capped(highest)
	most := sort.Search(highest, func(n int) bool {
		_, slots := capped(n + 1)
		return slots > room
	})
	parallelism, slots := capped(most)
	return parallelism, wanted, slots <= room
}

// Share divides slots among jobs that each take as many as they can get, up to their limits. Earlier jobs get the remainder.
func Share(slots int, limits []int) []int {
	each := sort.Search(max(0, slots), func(n int) bool {
		sum := 0
		for _, limit := range limits {
			sum += min(limit, n+1)
		}
		return sum > slots
	})
	shares := make([]int, len(limits))
	for i, limit := range limits {
		shares[i] = min(limit, each)
		slots -= shares[i]
	}
	for i, limit := range limits {
		if slots > 0 && shares[i] < limit {
			shares[i]++
			slots--
		}
	}
	return shares
}
