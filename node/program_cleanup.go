package node

import (
	"context"
	"fmt"
	"log/slog"
	"os"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/timeservice"
)

// cleanUpCall asks a program for the connectors.CleanUp of one of its sinks.
type cleanUpCall struct {
	Code    actors.Code
	Writer  connectors.WriterContext // without Clock and Log
	Remains connectors.Remains
	settings.Storage
}

// cleanUp is the CleanUp of the sinks of a program, for the job's master.
func (h *host) cleanUp(code actors.Code) connectors.CleanUp {
	return func(ctx context.Context, w connectors.WriterContext, r connectors.Remains) error {
		m, release := h.use(w.Job)
		defer release()
		w.Clock, w.Log = nil, nil
		return h.ask(ctx, m, w.Job, code.Program, callCleanUp, cleanUpCall{code, w, r, h.p.set.Storage()}, nil)
	}
}

func (p *program) cleanUp(ctx context.Context, in cleanUpCall) (none struct{}, err error) {
	filesystem.Configure(in.FileSystems())
	g, err := p.build(in.Code)
	if err != nil {
		return none, err
	}
	in.Writer.Clock, in.Writer.Log = timeservice.Wall{}, slog.New(slog.NewJSONHandler(os.Stderr, nil))
	for _, n := range g.Nodes {
		if n.UID == in.Writer.UID && n.CleanUp != nil {
			return none, n.CleanUp(ctx, in.Writer, in.Remains)
		}
	}
	return none, fmt.Errorf("job %s has no sink %q any more", in.Code.Job, in.Writer.UID)
}
