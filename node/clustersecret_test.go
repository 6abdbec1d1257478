package node

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/cli"
	"github.com/weirstream/weir/node/clustersecret"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/nodetest"
)

// testSecret is a secret file.
type testSecret struct {
	*clustersecret.Secret
	file, text string
}

// secretOf writes a file with the lines of other secrets.
func secretOf(t *testing.T, lines ...string) testSecret {
	t.Helper()
	text := strings.Join(lines, "")
	s, err := clustersecret.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return testSecret{s, nodetest.Put(t, filepath.Join(t.TempDir(), "secret"), text), text}
}

func newSecret(t *testing.T) testSecret { return secretOf(t, clustersecret.Generate()) }

func (s testSecret) setting() string { return "weir.secret.file=" + s.file }

// statusOf is the status of a GET. The token may be empty.
func statusOf(t *testing.T, config *tls.Config, url, token string) int {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	resp, err := httpClient(t, config).Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	return resp.StatusCode
}

// complaints returns the warnings and errors of a log.
func complaints(log *logLines) (all []string) {
	for line := range strings.Lines(log.String()) {
		if strings.Contains(line, "level=WARN") || strings.Contains(line, "level=ERROR") {
			all = append(all, line)
		}
	}
	return all
}

// TestWrongOrMissingSecret checks that a node which cannot join says why in one line, however many nodes refuse it and
// however often.
func TestWrongOrMissingSecret(t *testing.T) { bubble.Test(t, testWrongOrMissingSecret) }

func testWrongOrMissingSecret(t *testing.T) {
	right, wrong, shared := newSecret(t), newSecret(t), sharedStore(t)
	a := startNode(t, nil, shared, right.setting()).leads(1)
	b := startNode(t, nil, shared, right.setting(), "weir.join="+a.gossip())
	a.leads(2)
	open := startNode(t, nil, sharedStore(t))
	for _, c := range []struct {
		seeds  []string
		define []string
		want   string
	}{
		{[]string{a.gossip(), b.gossip()}, []string{wrong.setting()}, "it does not have this node's secret; give all nodes the same weir.secret.file"},
		{[]string{a.gossip(), b.gossip()}, nil, "its cluster has a secret, and this node has none; set weir.secret.file"},
		{[]string{open.gossip()}, []string{right.setting()}, "it does not have this node's secret"},
	} {
		n := startNode(t, nil, append(c.define, shared, "weir.join="+strings.Join(c.seeds, ","))...)
		n.says(c.want)
		for _, seed := range slices.Concat(c.seeds, c.seeds) {
			if n.p.Peers.Gossip().Join(seed) == nil {
				t.Errorf("%v has joined", c.define)
			}
		}
		all := slices.DeleteFunc(complaints(n.log), func(l string) bool { // on a busy machine either side may give up a call
			return strings.Contains(l, "timeout") || strings.Contains(l, "has closed the connection")
		})
		if len(all) != 1 {
			t.Errorf("%v: %d lines instead of one:\n%s", c.define, len(all), strings.Join(all, ""))
		}
		n.alone()
	}
	dir := t.TempDir()
	refusedToStart(t, []string{"weir.node.data-dir=" + dir, "weir.secret.file=" + filepath.Join(dir, "none")},
		"weir.secret.file: "+filepath.Join(dir, "none")+" does not exist: copy the cluster's secret file there")
}

// TestCommandsWithSecret runs commands through a node that forwards them, and checks what they say without the secret.
func TestCommandsWithSecret(t *testing.T) { bubble.Test(t, testCommandsWithSecret) }

func testCommandsWithSecret(t *testing.T) {
	file := filepath.Join(t.TempDir(), "secret")
	must := func(args ...string) string {
		t.Helper()
		code, out, errOut := node(t, []Job{crossedJob()}, args...)
		if code != 0 || strings.Contains(errOut, "did not answer") {
			t.Fatalf("%v: status %d\n%s%s", args, code, out, errOut)
		}
		return out
	}
	printed := must("secret", "new", file)
	jobs, shared := []Job{crossedJob()}, sharedStore(t)
	a := startNode(t, jobs, shared, "weir.secret.file="+file).leads(1)
	b := startNode(t, jobs, shared, "weir.secret.file="+file, "weir.join="+a.gossip())
	a.leads(2)
	for _, args := range [][]string{
		{"run", "crossed", "--param", "output=" + t.TempDir(), "--parallelism", "2", "--verify"}, {"logs", a.p.Name}, {"actors"}, {"members"},
		{"sql", "-e", "SHOW TABLES"},
	} {
		printed += must(append(args, "--data-dir", b.dir, "--secret-file", file)...)
	}
	fingerprint := strings.TrimSpace(must("secret", "fingerprint", file))
	a.says("the node uses a cluster secret", fingerprint)

	// What curl does: it verifies the node's address with the printed authority, and sends the printed token.
	token, roots := strings.TrimSpace(must("secret", "token", file)), x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(must("secret", "ca", file)))
	if got := statusOf(t, &tls.Config{RootCAs: roots}, "https://"+b.Access.Address+"/overview", token); got != http.StatusOK {
		t.Errorf("with the printed token and authority: status %d", got)
	}

	open := startNode(t, nil)
	wrong := newSecret(t).file
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"list", "--data-dir", a.dir}, "--secret-file FILE if the nodes have a cluster secret"},
		{[]string{"sql", "-e", "SHOW TABLES", "--data-dir", a.dir}, "--secret-file FILE if the nodes have a cluster secret"},
		{[]string{"list", "--node", "https://" + a.Access.Address},
			"has a cluster secret (fingerprint " + fingerprint + "): give it with --secret-file"},
		{[]string{"list", "--data-dir", a.dir, "--secret-file", wrong}, "has another secret (fingerprint " + fingerprint + ") than " + wrong},
		{[]string{"sql", "-e", "SHOW TABLES", "--data-dir", a.dir, "--secret-file", wrong}, "has another secret"},
		{[]string{"list", "--data-dir", a.dir, "--secret-file", file + ".gone"}, "--secret-file: " + file + ".gone does not exist"},
		{[]string{"list", "--data-dir", open.dir, "--secret-file", file}, "does not speak TLS: if it has no secret, omit --secret-file"},
		{[]string{"keys", "install", keysFile(t, 1), "--data-dir", a.dir, "--secret-file", file}, "rotate the secret instead"},
		{[]string{"secret", "new", file}, "already exists"},
	} {
		code, _, errOut := node(t, nil, c.args...)
		if printed += errOut; code == 0 || !strings.Contains(errOut, c.want) || strings.Count(errOut, "\n") != 1 {
			t.Errorf("%v: status %d, %s", c.args, code, errOut)
		}
	}
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	_, digits, _ := strings.Cut(strings.TrimSpace(string(content)), ":")
	if all := printed + a.log.String() + b.log.String(); strings.Contains(all, digits) || strings.Contains(all, token) {
		t.Error("the secret or its token was printed or logged")
	}
}

// TestSecretRotation runs a job on every pair of files that meet during the three restarts of a rotation.
func TestSecretRotation(t *testing.T) {
	t.Parallel()
	old, next := newSecret(t), newSecret(t)
	steps := []testSecret{old, secretOf(t, old.text, next.text), secretOf(t, next.text, old.text), next}
	jobs := []Job{crossedJob()}
	for i := range len(steps) - 1 {
		bubble.Run(t, fmt.Sprint("step ", i+1), func(t *testing.T) {
			shared := sharedStore(t)
			a := startNode(t, jobs, shared, steps[i].setting()).leads(1)
			b := startNode(t, jobs, shared, steps[i+1].setting(), "weir.join="+a.gossip())
			a.leads(2)
			for _, args := range [][]string{
				{"run", "crossed", "--param", "output=" + t.TempDir(), "--parallelism", "2", "--verify", "--data-dir", b.dir},
				{"logs", b.p.Name, "--data-dir", a.dir},
			} {
				if code, out, errOut := node(t, jobs, append(args, "--secret-file", steps[i].file)...); code != 0 {
					t.Errorf("%v: status %d\n%s%s", args, code, out, errOut)
				}
			}
		})
	}
}

// TestSettingsReplacePartsOfTheSecret combines a secret with the earlier settings for tokens, gossip keys and REST.
func TestSettingsReplacePartsOfTheSecret(t *testing.T) {
	bubble.Test(t, testSettingsReplacePartsOfTheSecret)
}

func testSettingsReplacePartsOfTheSecret(t *testing.T) {
	const token = "5fd924625f6ab16a19cc9807c7c506ae"
	s, tokenFile := newSecret(t), nodetest.Put(t, filepath.Join(t.TempDir(), "token"), token)
	keys, port := "weir.gossip.keys.file="+keysFile(t, 1), portblock.For(t)
	n := startNode(t, nil, s.setting(), keys, "weir.http.token.file="+tokenFile, "security.ssl.rest.enabled=false",
		fmt.Sprint("sql-gateway.endpoint.rest.port=", port)).leads(1)
	for _, url := range []string{"http://" + n.Access.Address + "/overview", "http://" + portblock.Address(port) + "/v1/info"} {
		for sent, want := range map[string]int{token: http.StatusOK, s.Tokens()[0]: http.StatusUnauthorized, "": http.StatusUnauthorized} {
			if got := statusOf(t, nil, url, sent); got != want {
				t.Errorf("%s with token %q: status %d, want %d", url, sent, got, want)
			}
		}
	}
	if startNode(t, nil, s.setting(), "weir.bootstrap-expect=0").p.Peers.Gossip().Join(n.gossip()) == nil {
		t.Error("the gossip key of the secret is accepted besides that of weir.gossip.keys.file")
	}

	mutual := startNode(t, nil, s.setting(), "security.ssl.rest.authentication-enabled=true").leads(1)
	for _, args := range [][]string{{"--node", "http://" + n.Access.Address, "--token-file", tokenFile}, {"--data-dir", mutual.dir}} {
		if code, _, errOut := node(t, nil, append([]string{"list", "--secret-file", s.file}, args...)...); code != 0 {
			t.Errorf("%v: status %d, %s", args, code, errOut)
		}
	}
	if code, _, _ := node(t, nil, "list", "--secret-file", s.file, "--node", "http://"+n.Access.Address); code != cli.ExitFailed {
		t.Errorf("without the token of weir.http.token.file: status %d", code)
	}
	mutual.p.Close()
	if _, err := os.Stat(filepath.Join(mutual.dir, proc.IssuedDir)); !os.IsNotExist(err) {
		t.Errorf("the node's private key is still there after it has stopped: %v", err)
	}
}
