package leader

import (
	"strconv"
	"testing"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster/metadata"
)

func TestAnEndedJobNeedsItsProgramWhileItCanBeResumed(t *testing.T) {
	deletes := `{"Checkpointing": {"OnCancel": ` + strconv.Itoa(int(checkpoint.DeleteOnCancel)) + `}}`
	for _, c := range []struct {
		state, options string
		checkpoints    int
		want           bool
	}{
		{"CANCELLED", "{}", 1, true},
		{"CANCELLED", "{}", 0, false},
		{"CANCELLED", deletes, 1, false},
		{"FAILED", deletes, 1, true},
		{"FINISHED", "{}", 1, false},
	} {
		j := metadata.Job{State: c.state, Ended: 1, Options: []byte(c.options), Checkpoints: make([]metadata.Checkpoint, c.checkpoints)}
		if neededBy(&j) != c.want {
			t.Errorf("%+v", c)
		}
	}
}
