package ml

import (
	"strings"
	"testing"
)

func TestLimitOfPasses(t *testing.T) {
	if (Convergence{}).exhausted(999) || (Convergence{MaxPasses: 2000}).exhausted(1000) {
		t.Error("an estimator stops early")
	}
	defer func() {
		if e, ok := recover().(*DataError); !ok || !strings.Contains(e.Reason, "not converged in 1000 passes") {
			t.Errorf("after 1000 passes: %v", e)
		}
	}()
	Convergence{}.exhausted(1000)
}
