package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/weirstream/weir/internal/heapgoal"
	"github.com/weirstream/weir/internal/network"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/internal/timerwake"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/logging"
	"github.com/weirstream/weir/node/logring"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/node/version"
	"github.com/weirstream/weir/timeservice"
)

// Logger makes the log of a node: to w, and the newest lines in memory.
func Logger(set *settings.Settings, w io.Writer) (*slog.Logger, *logring.Ring) {
	o := &slog.HandlerOptions{Level: slog.LevelDebug}
	var h slog.Handler = slog.NewTextHandler(w, o)
	if set.LogFormat == settings.LogJSON {
		h = slog.NewJSONHandler(w, o)
	}
	ring := logring.New(int(set.LogMemory))
	return logging.New(secret.Handler(ring.Handler(h, slog.LevelDebug)), set.LogLevel, set.LogLevels), ring
}

// Run runs a node until it is told to end.
func Run(set *settings.Settings, jobs []registry.Job, w io.Writer) (err error) {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	defer signal.Stop(signals)
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	defer signal.Stop(hangups)
	ownsProcess := w == os.Stderr // tests run nodes with other outputs
	out, err := openOutput(set, w, ownsProcess)
	if err != nil {
		return err
	}
	defer func() { out.close(err) }()
	log, ring := out.log, out.ring
	for _, warning := range set.Warnings() {
		log.Warn(warning)
	}
	if set.Memory > 0 && os.Getenv("GOMEMLIMIT") == "" {
		heapgoal.SetLimit(set.Memory)
	}
	heapgoal.Set()
	hard, _ := proc.HardMemoryLimit()
	heapgoal.Cap(hard)
	timerwake.Start()
	begun := time.Now()
	s, err := StartOn(Machine{Clock: timeservice.Wall{}, Network: network.System{}, ownsProcess: ownsProcess}, set, jobs, log, ring)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.CloseWithin(closeTimeout)) }()
	s.Log.Info("node started", "version", strings.TrimSuffix(version.Of(version.Info()), ","), "gossip", s.Peers.Gossip().Self().Gossip,
		"control", s.Engine.ControlAddress(), "http", s.Credentials.URL(s.API.Access.Address),
		"roles", set.Roles.String(), "slots", set.Slots, "took", time.Since(begun).Round(time.Millisecond).String())
	for running := true; running; {
		select {
		case <-hangups:
			s.live.Reload()
		case <-signals:
			running = false
		case <-s.Retired:
			running = false
		case <-s.Fenced():
			return s.FenceError()
		}
	}
	s.Log.Info("leaving: jobs move to other nodes; a second signal exits immediately", "timeout", set.LeaveTimeout.String())
	s.Leave(again(signals, time.Now()))
	return nil
}

// closeTimeout bounds the end of a process after its jobs have moved. Only a part that hangs takes that long.
const closeTimeout = 10 * time.Second

// together is how close signals come that mean one: a shell, or a supervisor, may send one to a process and to its
// group.
const together = 500 * time.Millisecond

// again is closed by the next signal that is not one with that of first.
func again(signals <-chan os.Signal, first time.Time) <-chan struct{} {
	insist := make(chan struct{})
	go func() { // ends with the process, which is about to
		for range signals {
			if time.Since(first) > together {
				close(insist)
				return
			}
		}
	}()
	return insist
}

const (
	// handOverTimeout bounds how long a node that leaves takes to hand over leadership: several elections long.
	handOverTimeout = 5 * time.Second
	// goodbyeTimeout is for what is left to be done when the slots are free, or should have been.
	goodbyeTimeout = 3 * time.Second
)

// Leave hands over leadership, hands back the slots and says good-bye, unless that takes too long or somebody insists.
// Leadership goes first: if the process is killed before its jobs have moved, the others need no election to restart
// them. A jobmanager keeps its vote. All of it fits into the 30 s that Kubernetes gives.
func (s *Server) Leave(insist <-chan struct{}) {
	ctx, cancel := context.WithTimeout(s.Ctx, s.Set.LeaveTimeout)
	defer cancel()
	alone := len(s.Peers.Gossip().Members()) < 2 // this node is one of them
	if !alone {
		s.terms.Resign(handOverTimeout)
	}
	// A node that is alone and does not lead has no JobManager that could take slots back.
	if (!alone || s.Metadata.Term() != 0) && len(s.Engine.Root.TaskManagers()) > 0 {
		select {
		case <-s.Engine.Root.Leave():
			s.Log.Info("all slots are released")
		case <-ctx.Done():
			s.Log.Warn("slots were not released in time: their jobs will restart elsewhere")
		case <-insist:
			return
		}
	}
	if !alone {
		s.terms.Resign(goodbyeTimeout) // where that failed before, or came back: without an heir two jobmanagers would be none
	}
	ctx, cancel = context.WithTimeout(s.Ctx, goodbyeTimeout)
	defer cancel()
	if err := s.Peers.Gossip().Leave(ctx); err != nil {
		s.Log.Warn("cannot notify the other members", "error", fmt.Sprint(err))
	}
}
