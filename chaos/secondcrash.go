package chaos

import (
	"context"
	"slices"
	"time"

	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// secondCrash fails a subtask, and then one of the next attempt as soon as that exists. It is then restoring, or has not
// downloaded its state yet.
func secondCrash(ctx context.Context, s *strike) error {
	const lookEvery, patience = 50 * time.Millisecond, 10 * time.Second
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	pick := s.rng.Uint64()
	return s.run.cluster.ask(s.rng.Uint64(), func(cl *client.Client) error {
		for crashed := int64(0); ; pause(ctx, lookEvery) {
			list, err := cl.Actors(ctx, client.ActorQuery{})
			if err != nil {
				return passed("no new attempt was seen: %v", err)
			}
			newer := slices.DeleteFunc(list.Actors, func(a web.Actor) bool { return a.Kind != "subtask" || a.Attempt <= crashed })
			if len(newer) == 0 {
				continue
			}
			a := newer[pick%uint64(len(newer))]
			if crashed == 0 {
				s.said("%s (%s)", a.PID, a.Name)
			}
			if err := cl.KillActor(ctx, a.PID, web.Kill{Mode: "panic"}); err != nil {
				return passed("%s: %v", a.PID, err)
			}
			if s.run.report.actor("panic", a.Kind); crashed != 0 {
				return nil
			}
			crashed = a.Attempt
		}
	})
}
