package actors

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/timeservice"
)

// startBareNode starts a root without TaskManagers.
func startBareNode(t *testing.T) (*Env, *Node) {
	quiet := slog.New(slog.DiscardHandler)
	env := &Env{
		System:     actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return quiet })),
		Dispatcher: Goroutines{}, Clock: timeservice.Wall{}, Go: func(work func()) { go work() }, Log: quiet,
	}
	root, err := StartNode(env, "n", 0, 0)
	if err != nil {
		t.Fatal(err)
	}
	return env, root
}

func TestServiceRestartsAfterItsStep(t *testing.T) {
	env, root := startBareNode(t)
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

func TestLoopRestartsWithGrowingPauses(t *testing.T) {
	env, root := startBareNode(t)
	defer root.Shutdown()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	runs, began := 0, time.Now()
	root.RunLoop(ctx, "s", func(context.Context) {
		runs++
		switch runs {
		case 1:
			panic("in the loop")
		case 3:
			stop()
		}
	})
	if took := time.Since(began); runs != 3 || took < 3*minLoopPause {
		t.Errorf("%d runs in %v", runs, took)
	}
	all := env.Incidents("n/service/s")
	if text := fmt.Sprint(all); !strings.Contains(text, "in the loop") || !strings.Contains(text, "was not stopped") {
		t.Errorf("incidents: %+v", all)
	}
}

func TestEndedLoopFreesItsName(t *testing.T) {
	env, root := startBareNode(t)
	defer root.Shutdown()
	for i := range 100 {
		ctx, stop := context.WithCancel(t.Context())
		if i%3 == 0 {
			stop() // before it has an actor
		}
		root.RunLoop(ctx, "s", func(context.Context) { stop() })
		stop()
	}
	wait.Until(t, "only the root is left", func() bool { return len(env.Views("n")) == 1 })
}

func TestRootThatLosesItsServicesEndsTheProcess(t *testing.T) {
	env, root := startBareNode(t)
	defer root.Shutdown()
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	env.Fence = func(string) { stop() }
	root.RunLoop(ctx, "s", func(ctx context.Context) {
		env.System.Root.Send(root.root, Inject{})
		<-ctx.Done()
	})
	if !errors.Is(ctx.Err(), context.Canceled) {
		t.Error("the process continues without its services")
	}
}
