package node

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/nodetest"
)

// TestHTTPToken: with a token file the node asks for it, but for health; commands bring it with --token-file; nodes use it among
// themselves; a wrong file is said at the start.
func TestHTTPToken(t *testing.T) { bubble.Test(t, testHTTPToken) }

func testHTTPToken(t *testing.T) {
	const secret = "5fd924625f6ab16a19cc9807c7c506ae"
	dir := t.TempDir()
	token := nodetest.Put(t, filepath.Join(dir, "token"), secret+"\n")
	wrong := nodetest.Put(t, filepath.Join(dir, "wrong"), strings.Repeat("0", len(secret))+"\n")
	refusedToStart(t, []string{"weir.node.data-dir=" + filepath.Join(dir, "data"), "weir.http.token.file=" + filepath.Join(dir, "none")},
		"weir.http.token.file "+filepath.Join(dir, "none")+" (flag -D weir.http.token.file): no such file")

	jobs := []Job{crossedJob()}
	shared := sharedStore(t)
	a := startNode(t, jobs, shared, "weir.http.token.file="+token).leads(1)
	b := startNode(t, jobs, shared, "weir.http.token.file="+token, "weir.join="+a.gossip())
	a.leads(2)

	client := httpClient(t, nil)
	status := func(path, header string) int {
		t.Helper()
		req, err := http.NewRequestWithContext(a.ctx, http.MethodGet, "http://"+a.Access.Address+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Authorization", header)
		resp, err := client.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		return resp.StatusCode
	}
	for _, c := range []struct {
		path, header string
		want         int
	}{
		{"/weir/v1/health", "", http.StatusOK},
		{"/overview", "", http.StatusUnauthorized},
		{"/v1/overview", "Bearer ", http.StatusUnauthorized},
		{"/overview", "Bearer " + secret[1:], http.StatusUnauthorized},
		{"/overview", "Basic " + secret, http.StatusUnauthorized},
		{"/overview", "Bearer " + secret, http.StatusOK},
	} {
		if got := status(c.path, c.header); got != c.want {
			t.Errorf("%s with %q: status %d, want %d", c.path, c.header, got, c.want)
		}
	}

	const words = "a valid bearer token is needed"
	for name, more := range map[string][]string{"none": nil, "a wrong one": {"--token-file", wrong}} {
		code, _, errOut := node(t, jobs, append([]string{"list", "--data-dir", a.dir}, more...)...)
		if code == 0 || !strings.Contains(errOut, words) || !strings.Contains(errOut, "--token-file FILE") || strings.Contains(errOut, secret) {
			t.Errorf("%s: status %d, %s", name, code, errOut)
		}
	}
	// By b, which sends them on to a, or asks a.
	for _, args := range [][]string{
		{"run", "crossed", "--param", "output=" + t.TempDir(), "--parallelism", "2", "--verify"}, {"logs", a.p.Name}, {"actors"}, {"members"},
	} {
		code, out, errOut := node(t, jobs, append(args, "--data-dir", b.dir, "--token-file", token)...)
		if code != 0 || strings.Contains(errOut, "did not answer") {
			t.Errorf("%v: status %d\n%s%s", args, code, out, errOut)
		}
	}
	if strings.Contains(a.log.String()+b.log.String(), secret) {
		t.Error("the token is in a log")
	}
}
