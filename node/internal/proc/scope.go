package proc

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/network"
	"github.com/weirstream/weir/node/logging"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/timeservice"
	"github.com/weirstream/weir/web"
)

// Scope is the identity and the lifetime of a process. Each part embeds it. Any goroutine may use it, except for
// Closing, ClosingLast and Close, which belong to the goroutine that starts the process.
type Scope struct {
	Name    string             // of this start of the process, in gossip and as the root actor
	Set     *settings.Settings // as the process started; see Current
	Log     *slog.Logger
	Clock   timeservice.Clock
	Network network.Network // that of the operating system, unless it is replaced before the first part opens
	Started flow.Time
	Ctx     context.Context // ends when Close begins
	// Errands are the goroutines of actors, such as uploads. They get a short grace period after the actors have stopped.
	Errands Errands

	clusterID atomic.Value // string
	current   atomic.Pointer[settings.Settings]
	stop      context.CancelFunc
	running   sync.WaitGroup
	root      Supervisor // is set before rooted is closed
	rooted    chan struct{}
	closers   []func()
	fence     sync.Once
	fenced    chan struct{}
	cause     string // is set before fenced is closed
}

// NewScope begins the life of a process. clusterID is "" if it is not known yet.
func NewScope(name, clusterID string, set *settings.Settings, log *slog.Logger, clock timeservice.Clock) *Scope {
	s := &Scope{Name: name, Set: set, Log: log, Clock: clock, Network: network.System{}, Started: clock.Now(), fenced: make(chan struct{})}
	s.Ctx, s.stop = context.WithCancel(context.Background())
	s.rooted = make(chan struct{})
	s.clusterID.Store(clusterID)
	s.current.Store(set)
	return s
}

// ClusterID is "" until the node has found its cluster.
func (s *Scope) ClusterID() string { return s.clusterID.Load().(string) }

// AwaitClusterID is ClusterID for a request that may come just after the node has joined: gossip brings the ID a moment later.
func (s *Scope) AwaitClusterID(ctx context.Context) (string, error) {
	const patience, pause = 10 * time.Second, 20 * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for s.ClusterID() == "" {
		select {
		case <-ctx.Done():
			return "", web.Unavailablef("this node has not found its cluster yet: try again, or check weir.join")
		case <-time.After(pause):
		}
	}
	return s.ClusterID(), nil
}

// SetClusterID notes the cluster that the node has found.
func (s *Scope) SetClusterID(id string) { s.clusterID.Store(id) }

// Current is Set with the current values of the live settings.
func (s *Scope) Current() *settings.Settings { return s.current.Load() }

// SetCurrent publishes changed live settings.
func (s *Scope) SetCurrent(set *settings.Settings) {
	s.current.Store(set)
	logging.SetLevels(s.Log, set.LogLevel, set.LogLevels)
}

// Go runs work, which must return when Ctx ends. A panic in it ends the process: see StartLoop and GoGuarded.
func (s *Scope) Go(work func()) { s.running.Go(work) }

// Closing notes how to close a part that has just been opened.
func (s *Scope) Closing(f func()) { s.closers = append(s.closers, f) }

// ClosingLast is Closing for something that must outlast all parts.
func (s *Scope) ClosingLast(f func()) { s.closers = slices.Insert(s.closers, 0, f) }

// Close ends Ctx, waits for the loops and the goroutines of Go, and closes the parts in reverse order.
func (s *Scope) Close() {
	s.stop()
	s.running.Wait()
	for _, f := range slices.Backward(s.closers) {
		f()
	}
	s.closers = nil
}

// CloseWithin is Close with a deadline, for a process that exits afterwards.
func (s *Scope) CloseWithin(limit time.Duration) error {
	closed := make(chan struct{})
	go func() { // ends with the process at the latest
		defer close(closed)
		s.Close()
	}()
	select {
	case <-closed:
		return nil
	case <-time.After(limit):
		return fmt.Errorf("the node has not shut down within %v, and exits anyway: does a disk or the checkpoint store hang?", limit)
	}
}

// MustEnd asks for the end of a process that cannot be trusted any more. A supervisor of processes starts it again.
func (s *Scope) MustEnd(why string) {
	s.fence.Do(func() {
		s.Log.Error("this process is shutting down", "cause", why)
		s.cause = why
		close(s.fenced)
	})
}

// Fenced is closed by MustEnd.
func (s *Scope) Fenced() <-chan struct{} { return s.fenced }

// FenceError waits for MustEnd, and returns the error that the process exits with.
func (s *Scope) FenceError() error {
	<-s.fenced
	return errors.New("the node shut itself down: " + s.cause)
}

// PollEvery is the pause between two checks of Poll.
const PollEvery = 10 * time.Millisecond

// Poll calls done until it returns true or an error, or until ctx or the process ends.
func (s *Scope) Poll(ctx context.Context, done func() (bool, error)) error {
	tick := time.NewTicker(PollEvery)
	defer tick.Stop()
	for {
		if ok, err := done(); ok || err != nil {
			return err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		case <-s.Ctx.Done():
			return web.Unavailablef("this node is ending")
		}
	}
}
