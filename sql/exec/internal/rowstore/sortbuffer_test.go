package rowstore

import "testing"

func TestSortBufferComparisonsGrowLinearly(t *testing.T) {
	work := func(n int) (comparisons int) {
		var b SortBuffer[int]
		for i := range n {
			b.Add(i + i*7919%(n/2))
			if i%16 == 0 {
				b.TakeDue(func(x, y int) int { comparisons++; return x - y }, func(x int) bool { return x <= i })
			}
		}
		return comparisons
	}
	if small, large := work(2000), work(16_000); large > 12*small {
		t.Errorf("%d comparisons for 2000 rows, and %d for 16000", small, large)
	}
}
