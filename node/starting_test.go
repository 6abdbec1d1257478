package node

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/node/internal/server"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/timeservice"
)

// asking is a log that makes a request in the middle of a start: when gossip begins, and the process does not have it yet.
type asking struct {
	*logLines
	url  string
	done bool
	err  error
}

func (a *asking) Write(line []byte) (int, error) {
	if !a.done && bytes.Contains(line, []byte("msg=gossips")) {
		a.done = true
		ctx, cancel := context.WithTimeout(context.Background(), 300*time.Millisecond)
		defer cancel()
		r, err := http.NewRequestWithContext(ctx, http.MethodGet, a.url, nil)
		if err != nil {
			return 0, err
		}
		var answer *http.Response
		if answer, a.err = http.DefaultClient.Do(r); a.err == nil {
			answer.Body.Close()
		}
	}
	return a.logLines.Write(line)
}

// Who asks a node that is starting waits until there is an answer.
func TestHTTPWaitsForTheStart(t *testing.T) {
	t.Parallel()
	port := freePort(t)
	set, err := settings.Read(settings.Sources{Define: append(freePorts(), "weir.node.data-dir="+t.TempDir(), "rest.port="+port)})
	if err != nil {
		t.Fatal(err)
	}
	log := &asking{logLines: &logLines{}, url: "http://127.0.0.1:" + port + "/weir/v1/members"}
	l, ring := server.Logger(set, log)
	p, err := server.Start(timeservice.Wall{}, set, nil, l, ring)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	if !log.done || !errors.Is(log.err, context.DeadlineExceeded) && !os.IsTimeout(log.err) {
		t.Errorf("asked in the middle of the start (%v), it answers with the error %v: it should wait", log.done, log.err)
	}
	answer, err := http.Get(log.url)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		t.Errorf("once it has started it answers %s", answer.Status)
	}
}

// freePort is one that nobody listens on.
func freePort(t *testing.T) string {
	t.Helper()
	return strconv.Itoa(portblock.For(t))
}
