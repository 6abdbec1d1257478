package settings

import (
	"testing"
	"time"

	"github.com/weirstream/weir/internal/jobconfig"
)

func TestBufferTimeout(t *testing.T) {
	const interval, enabled, refused = jobconfig.BufferTimeout, jobconfig.BufferTimeoutOn, -1
	node, err := Read(Sources{})
	if err != nil || node.BufferTimeout.Budget() != 100*time.Millisecond {
		t.Fatal(node, err)
	}
	for _, c := range []struct {
		key, value string
		want       time.Duration
	}{
		{interval, "0", 0}, {interval, "5 ms", 5 * time.Millisecond}, {interval, "-1", never}, {interval, "-1 ms", never},
		{"execution.buffer-timeout", "2 s", 2 * time.Second}, {enabled, "false", never},
		{interval, "-2", refused}, {interval, "soon", refused}, {enabled, "100", refused},
	} {
		job, err := node.ForJob(jobconfig.Normalize(map[string]string{c.key: c.value}))
		if (err != nil) != (c.want == refused) || err == nil && job.BufferTimeout.Budget() != c.want {
			t.Errorf("%s = %s: want %v; the error is %v", c.key, c.value, c.want, err)
		}
	}
}

func TestBudgetAtCheckpoints(t *testing.T) {
	node, err := Read(Sources{})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		interval, timeout string
		millis            int64
	}{{"1 s", "", 100}, {"2 s", "", 267}, {"5 s", "", 667}, {"1 h", "", 667}, {"1 h", "100 ms", 100}, {"1 h", "0", 0}} {
		own := map[string]string{jobconfig.CheckpointInterval: c.interval}
		if c.timeout != "" {
			own[jobconfig.BufferTimeout] = c.timeout
		}
		job, err := node.ForJob(own)
		if err != nil || job.BudgetAtCheckpoints().Milliseconds() != c.millis {
			t.Errorf("%v: want %d ms; the error is %v", own, c.millis, err)
		}
	}
}
