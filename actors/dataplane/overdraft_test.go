package dataplane

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/flow"
)

func TestOverdraftIsDeliveredAndRepaid(t *testing.T) {
	const window, frames = 2, 20
	p := newPlane(t, nil)
	_, c := p.register(t, reduceOne, lanesOf(t, 1, window))
	ch, pr := p.open(t, reduceOne, 0)
	credit := await(t, "credit", pr.grants)
	for i := range frames {
		if err := ch.Overdraw(uint64(i+1), events(3, int64(i))); err != nil {
			t.Fatal(err)
		}
	}
	var arrived []*flow.Frame
	for i := range frames {
		f := await(t, "a frame", c.frames)
		if sameElement(t, f.Element, events(3, int64(i))); !f.Overdraft {
			t.Errorf("frame %d is not marked", f.Seq)
		}
		arrived = append(arrived, f)
	}
	if ch.Credit() != 0 {
		t.Errorf("credit %d before anything was consumed", ch.Credit())
	}
	for _, f := range arrived {
		f.Origin.Recycle(f)
	}
	for credit < window+frames {
		credit += await(t, "credit", pr.grants)
	}
	send(t, ch, frames+1, events(3, 0))
	if f := await(t, "a frame", c.frames); f.Overdraft || ch.Credit() != window-1 {
		t.Errorf("after the repayment: overdraft %v, credit %d", f.Overdraft, ch.Credit())
	}
}

func TestOverdraftIsBounded(t *testing.T) {
	p := newPlane(t, nil)
	p.register(t, reduceOne, lanesOf(t, 1, 1))
	ch, pr := p.open(t, reduceOne, 0)
	await(t, "credit", pr.grants)
	ch.balance.Store(-maxCredit)
	if err := ch.Overdraw(1, flow.EndOfInput{}); err == nil || !strings.Contains(err.Error(), "without credit") {
		t.Errorf("error %v", err)
	}
}
