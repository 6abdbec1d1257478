package exectest

import (
	"testing"

	ot "github.com/weirstream/weir/operators/operatortest"
)

func Restart(t *testing.T, h *ot.Harness, s ot.Setup) *ot.Harness {
	s.Restore = []*ot.Snapshot{h.Snapshot()}
	return ot.Open(t, s)
}
