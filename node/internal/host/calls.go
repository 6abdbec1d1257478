package host

import (
	"context"
	"encoding/json"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/node/settings"
)

// The calls to a program.
const (
	CallWiring       = "wiring"
	CallDiscover     = "discover"
	callClose        = "close"
	callCleanUp      = "clean-up"
	callCheckRestore = "check-restore"
	callCompareState = "compare-state"
	CallWork         = "work"
	CallActors       = "actors"
	CallActor        = "actor"
	CallKill         = "kill"
	CallMetrics      = "metrics"
	CallRecent       = "recent"
	CallTraces       = "traces"
	CallProfile      = "profile"
	CallStacks       = "stacks"
	CallSettings     = "settings"
	callCommitters   = "committers"
)

// discovery asks for splits. State is what Snapshot returned last; it is for a process that has not seen the enumerator
// before.
type discovery struct {
	Session          string
	Code             actors.Code
	UID              string
	State            []byte
	Begun            bool
	settings.Storage // the node's, for sources that list a bucket
}

type discovered struct {
	Fresh []connectors.Split
	Done  bool
	State []byte
}

// cleanUpCall asks a program for the connectors.CleanUp of one of its sinks.
type cleanUpCall struct {
	Code    actors.Code
	Writer  connectors.WriterContext // without Clock and Log
	Remains connectors.Remains
	settings.Storage
}

// restoreCheckCall asks a program whether a job of it can read a checkpoint. The answer is the refusal, or "".
type restoreCheckCall struct {
	Code  actors.Code
	Check *actors.RestoreCheck
}

// stateComparison is the answer to callCompareState, which takes a restoreCheckCall too.
type stateComparison struct {
	Report  actors.RestoreReport
	Refusal string
}

// WorkerSettings are what a process needs to run slots beside the node that started it.
type WorkerSettings struct {
	Name    string
	Cluster string
	Worker  actors.WorkerProcess
	Set     *settings.Settings
	// Memory, in bytes, is what Go may use for each slot; 0 is no limit.
	Memory int64
}

// Handler adapts a function with typed arguments to a call.
func Handler[In, Out any](f func(context.Context, In) (Out, error)) programs.Handler {
	return func(ctx context.Context, body json.RawMessage) (any, error) {
		var in In
		if err := json.Unmarshal(body, &in); err != nil {
			return nil, err
		}
		return f(ctx, in)
	}
}
