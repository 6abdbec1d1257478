package actors

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"
)

// An element that cannot be encoded for another process counts among the failures that end a job when they come again and again.
func TestUnsendableCounts(t *testing.T) {
	defer func() {
		if f, ok := recover().(*Failure); !ok || f.site() == "" {
			t.Errorf("the failure %v does not count", f)
		}
	}()
	c := &channel{outbox: &Outbox{}, link: remoteLink{}, to: actor.NewPID("elsewhere", "consumer")}
	c.transmitRemote(unsendable, false)
}
