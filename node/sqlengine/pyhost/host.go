package pyhost

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/sql/session"
)

// Config configures Serve.
type Config struct {
	// Session gives each table environment its engine, initial settings and print outputs. Its Unused gets notes.
	Session session.Config
	// Local says that INSERTs run in this process, so the program's end waits for them.
	Local bool
}

type host struct {
	Config
	ctx          context.Context
	environments []*environment
	results      map[int]*result
	lastResult   int
}

// Serve answers requests until in ends. It then stops the jobs of this process; those on a cluster keep running.
func Serve(ctx context.Context, in io.Reader, out io.Writer, cfg Config) error {
	h, stop := newHost(ctx, cfg)
	defer stop()
	requests, replies := json.NewDecoder(in), json.NewEncoder(out)
	for {
		var req request
		if err := requests.Decode(&req); errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("read a request of the Python program: %w", err)
		}
		if err := replies.Encode(h.answer(&req)); err != nil {
			return fmt.Errorf("reply to the Python program: %w", err)
		}
	}
}

// newHost returns a function that stops the jobs of this process, and waits for them.
func newHost(ctx context.Context, cfg Config) (h *host, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	h = &host{Config: cfg, ctx: ctx, results: map[int]*result{}}
	return h, func() {
		cancel()
		for _, r := range h.results {
			<-r.done
		}
	}
}

func (h *host) answer(req *request) reply {
	answer, err := h.serve(req)
	if answer.ID = req.ID; err != nil {
		answer.Error = secret.Scrub(err.Error())
	}
	return answer
}

func (h *host) serve(req *request) (reply, error) {
	switch req.Op {
	case "open":
		return h.open(req)
	case "finish":
		return h.finish()
	case "describe", "execute", "attach":
		if req.Session < 0 || req.Session >= len(h.environments) {
			return reply{}, fmt.Errorf("there is no table environment %d", req.Session)
		}
		return h.environments[req.Session].serve(req)
	}
	r := h.results[req.Result]
	if r == nil {
		return reply{}, errors.New("the result is closed")
	}
	switch req.Op {
	case "fetch":
		return r.fetch(req.Text)
	case "wait":
		return r.wait()
	case "ready":
		return r.ready()
	case "status":
		return r.status(h.ctx, h.Session.Engine)
	case "cancel":
		return reply{}, r.cancelJob(h.ctx, h.Session.Engine)
	case "stop":
		path, err := h.Session.Engine.Stop(h.ctx, r.job, true, req.Drain)
		return reply{Savepoint: path}, err
	case "close":
		r.cancel()
		<-r.done
		delete(h.results, req.Result)
		return reply{}, nil
	}
	return reply{}, fmt.Errorf("unknown operation %q", req.Op)
}

func (h *host) open(req *request) (reply, error) {
	if req.Protocol != Protocol {
		return reply{}, fmt.Errorf("the Python package speaks protocol %d and this executable %d: install both from one release, "+
			"or start the program with weir run -py", req.Protocol, Protocol)
	}
	h.environments = append(h.environments, newEnvironment(h))
	settings := map[string]string{}
	maps.Copy(settings, h.Session.Settings)
	return reply{Session: len(h.environments) - 1, Settings: settings}, nil
}

// finish waits for the INSERTs of this process at the program's end. Each failure that the program has not seen is the
// error of one reply, as soon as it happens.
func (h *host) finish() (reply, error) {
	var running *result
	for _, id := range slices.Sorted(maps.Keys(h.results)) {
		switch r := h.results[id]; {
		case r.kind != kindInsert || !h.Local:
		case !r.ended():
			running = r
		case r.err != nil && !r.reported && !r.canceled:
			r.reported = true
			return reply{}, fmt.Errorf("job %s: %w", r.job, r.err)
		}
	}
	if running != nil {
		running.await()
	}
	return reply{Done: running == nil}, nil
}
