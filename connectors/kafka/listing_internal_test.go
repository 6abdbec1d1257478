package kafka

import "testing"

func TestProbeIDsCoverEveryPartition(t *testing.T) {
	for _, prefix := range []string{"", "weir/sink/", "a-much-longer-prefix/"} {
		for _, partitions := range []int{1, 3, defaultLogPartitions, 1000} {
			covered := map[int]bool{}
			for _, id := range probeIDs(prefix, partitions) {
				var hash int32
				for _, c := range id {
					hash = 31*hash + c
				}
				covered[int(max(hash, -hash))%partitions] = true
			}
			if len(covered) != partitions {
				t.Errorf("ids with the prefix %q fall on %d of %d partitions", prefix, len(covered), partitions)
			}
		}
	}
}
