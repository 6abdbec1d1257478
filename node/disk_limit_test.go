package node

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/jobconfig"
)

func TestADiskLimitWithoutEffectIsReported(t *testing.T) {
	for backend, warned := range map[string]bool{"heap": false, "forst": false, "pebble": true, "runs": true} {
		t.Run(backend, func(t *testing.T) {
			n := startNode(t, []Job{talliedJob()}, "state.backend.type="+backend, jobconfig.DiskLimit+"=1gb").leads(1)
			got := strings.Join(n.nodeAPI.Warnings(n.submit("tallied", 1, map[string]string{"output": t.TempDir()})), "\n")
			if strings.Contains(got, jobconfig.DiskLimit) != warned {
				t.Errorf("warnings: %q", got)
			}
		})
	}
}
