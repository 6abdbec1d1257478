package actors

import (
	"log/slog"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/eventstream"
	cmap "github.com/orcaman/concurrent-map"
)

// template has what small systems share: the configuration, the logger and the extensions. It runs no actors.
var template = sync.OnceValue(func() *actor.ActorSystem {
	return actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }))
})

// NewSmallSystem returns an actor system for one job or one simulated process. It logs nothing, and must not be shut down.
//
// actor.NewActorSystem gives each registry 32,768 maps, and allocating those takes longer than a short query runs. This one has 32.
func NewSmallSystem() *actor.ActorSystem {
	s := new(*template())
	s.ProcessRegistry = &actor.ProcessRegistryValue{
		ActorSystem: s, Address: s.Address(), LocalPIDs: &actor.SliceMap{LocalPIDs: []cmap.ConcurrentMap{cmap.New()}},
	}
	s.Root, s.Guardians = actor.NewRootContext(s, actor.EmptyMessageHeader), actor.NewGuardians(s)
	s.EventStream = eventstream.NewEventStream()
	s.DeadLetter = actor.NewDeadLetter(s)
	s.ProcessRegistry.Add(actor.NewEventStreamProcess(s), "eventstream")
	return s
}
