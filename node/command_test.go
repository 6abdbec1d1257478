package node

import (
	"io"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/cli"
	"github.com/weirstream/weir/node/internal/server"
	"github.com/weirstream/weir/node/settings"
)

// node runs a command line in this process.
func node(t *testing.T, jobs []Job, args ...string) (code int, out, errOut string) {
	t.Helper()
	var o, e logLines // the goroutines of a node log while the command prints
	code = cli.ExecuteOn(bubble.Network(t), jobs, starter(t), args, &o, &e)
	return code, o.String(), e.String()
}

// starter is what node start runs. Signals cannot enter a bubble, so a node that starts there ends at once.
func starter(t *testing.T) cli.Start {
	if !bubble.Inside(t) {
		return server.Run
	}
	return func(set *settings.Settings, jobs []Job, log io.Writer) error {
		p, err := startServer(t, &testClock{}, set, jobs, log)
		if err == nil {
			p.Close()
		}
		return err
	}
}
