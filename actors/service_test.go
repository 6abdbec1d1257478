package actors

import (
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/timeservice"
)

func TestServiceRestartsAfterItsStep(t *testing.T) {
	quiet := slog.New(slog.DiscardHandler)
	env := &Env{
		System:     actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return quiet })),
		Dispatcher: Goroutines{}, Clock: timeservice.Wall{}, Go: func(work func()) { go work() }, Log: quiet,
	}
	root, err := StartNode(env, "n", 0, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Shutdown()
	var starts atomic.Int64
	var returned atomic.Bool
	release, restarted := make(chan struct{}), make(chan bool, 1)
	root.Supervise(t.Context(), Service{Name: "s", Every: time.Millisecond, Start: func(spawn func(func())) func() {
		if starts.Add(1) > 1 {
			restarted <- returned.Load()
			return func() {}
		}
		return func() {
			spawn(func() { panic("beside the step") })
			<-release
			returned.Store(true)
		}
	}})
	wait.Until(t, "the panic is recorded", func() bool { return len(env.Incidents("n/service/s")) > 0 })
	close(release)
	if !<-restarted {
		t.Error("the next incarnation has started while a step was running")
	}
	if all := env.Incidents("n/service/s"); len(all) != 1 || !strings.Contains(all[0].Text, "beside the step") {
		t.Errorf("incidents: %+v", all)
	}
	if v, ok := env.View("n/service/s"); !ok || v.Kind != ServiceActor {
		t.Errorf("view: %+v", v)
	}
}
