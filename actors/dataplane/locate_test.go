package dataplane

import (
	"sync/atomic"
	"testing"
)

func TestOpenWaitsForTheAddressOfItsPeer(t *testing.T) {
	clock := newHandClock()
	var address atomic.Value
	p := newPlane(t, func(from, _ *Options) {
		from.Clock = clock
		from.Locate = func(member string) (string, bool) {
			at, known := address.Load().(string)
			return at, known && member == "consumers"
		}
	})
	p.register(t, reduceOne, lanesOf(t, 1, 4))
	p.peer.Address = ""
	_, pr := p.open(t, reduceOne, 0)
	clock.await(locateEvery, 1)
	address.Store(p.server.Addr().String())
	clock.advance(locateEvery)
	if credit := await(t, "credit", pr.grants); credit != 4 {
		t.Errorf("the first credit is %d, want 4", credit)
	}

	p.peer.Member = "gone"
	_, pr = p.open(t, reduceOne, 0)
	clock.await(locateEvery, 1)
	clock.advance(DefaultLimits.HelloTimeout)
	mustContain(t, "error", await(t, "failure", pr.failed).Error(), "to gone: gossip has not told its address within 5s")
}
