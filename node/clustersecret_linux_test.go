package node

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/tls"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/weirstream/weir/cluster/membership"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/node/nodetest"
)

// openPort is a socket on which a process accepts clients.
type openPort struct {
	network string
	at      netip.AddrPort
}

// portsOf asks the kernel for the listening TCP sockets and the unconnected UDP sockets of one process.
func portsOf(t *testing.T, pid int) (ports []openPort) {
	t.Helper()
	own := map[string]bool{}
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid))
	for _, f := range files {
		target, _ := os.Readlink(f) // it may have been closed
		own[target] = true
	}
	for table, listening := range map[string]string{"tcp": "0A", "tcp6": "0A", "udp": "07", "udp6": "07"} {
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/net/%s", pid, table)) // there may be no IPv6
		for line := range strings.Lines(string(text)) {
			f := strings.Fields(line)
			if len(f) < 10 || f[3] != listening || !own["socket:["+f[9]+"]"] {
				continue
			}
			host, port, _ := strings.Cut(f[1], ":")
			ip, _ := hex.DecodeString(host)
			for word := range slices.Chunk(ip, 4) {
				binary.NativeEndian.PutUint32(word, binary.BigEndian.Uint32(word))
			}
			addr, _ := netip.AddrFromSlice(ip)
			n, _ := strconv.ParseUint(port, 16, 16)
			if !addr.IsLoopback() {
				t.Fatalf("process %d listens on %s, port %d", pid, addr, n)
			}
			if p := (openPort{table[:3], netip.AddrPortFrom(addr.Unmap(), uint16(n))}); !slices.Contains(ports, p) {
				ports = append(ports, p)
			}
		}
	}
	return ports
}

// childrenOf lists the processes that a process has started.
func childrenOf(pid int) (children []int) {
	all, _ := filepath.Glob("/proc/[0-9]*/status")
	for _, name := range all {
		if text, _ := os.ReadFile(name); strings.Contains(string(text), fmt.Sprintf("\nPPid:\t%d\n", pid)) {
			child, _ := strconv.Atoi(filepath.Base(filepath.Dir(name)))
			children = append(children, child)
		}
	}
	return children
}

// TestSecretClosesEveryPort starts two nodes with every optional port and a program that runs on both. It then asks the
// kernel for the ports of the nodes and their child processes. Each must refuse a client without the secret and one
// with another, and accept one that has it. A port that the test does not know must use mutual TLS.
func TestSecretClosesEveryPort(t *testing.T) {
	if testing.Short() {
		t.Skip("starts processes")
	}
	t.Parallel()
	right, wrong := newSecret(t), newSecret(t)
	workers, extra := portblock.For(t), portblock.For(t)
	common := []string{
		sharedStore(t), right.setting(), "taskmanager.numberOfTaskSlots=1", "weir.raft.election-timeout=3s", "execution.checkpointing.interval=500ms",
		fmt.Sprintf("weir.worker.ports=%d-%d", workers, workers+5), // the nodes compete for them
	}
	gateway, prometheus := portblock.Address(extra), portblock.Address(extra+1)
	a := startNodeProcess(t, nil, append(common, fmt.Sprint("sql-gateway.endpoint.rest.port=", extra),
		"metrics.reporter.prom.factory.class=org.apache.flink.metrics.prometheus.PrometheusReporterFactory",
		fmt.Sprint("metrics.reporter.prom.port=", extra+1))...)
	b := startNodeProcess(t, nil, append(common, "weir.join="+a.at.Gossip, "weir.node.roles=taskmanager")...)
	ask := func(args ...string) string {
		_, out, errOut := node(t, nil, append(args, "--data-dir", b.dir, "--secret-file", right.file)...)
		return out + errOut
	}
	wait.Until(t, "the cluster has a leader", func() bool { return !strings.Contains(ask("list"), "error:") })
	if out := ask("run", os.Args[0], "crossed", "-d", "--parallelism", "2", "--param", "output="+t.TempDir(), "--param", "count="+endless); strings.Contains(out, "error:") {
		t.Fatal(out)
	}
	completed := regexp.MustCompile(`"completed": \{`)
	wait.Until(t, "the workers exchange records and complete a checkpoint", func() bool {
		return completed.MatchString(ask("checkpoints", "crossed", "--json"))
	})

	var seen []string
	for _, n := range []*nodeProcess{a, b} {
		ports := portsOf(t, n.cmd.Process.Pid)
		for _, child := range childrenOf(n.cmd.Process.Pid) {
			for _, p := range portsOf(t, child) {
				if ports = append(ports, p); int(p.at.Port()) < workers || int(p.at.Port()) > workers+5 {
					t.Errorf("a worker listens on %s, outside weir.worker.ports", p.at)
				}
			}
		}
		for _, p := range ports {
			kind, at := "mutual TLS", p.at.String()
			switch {
			case p.network == "udp":
				kind = "gossip packets"
				checkGossipPackets(t, at, right, wrong)
			case at == n.at.Gossip:
				kind = "gossip streams"
				checkGossipStreams(t, at, wrong)
			case at == n.at.HTTP, at == prometheus:
				kind = "HTTPS"
				if got := statusOf(t, nil, "http://"+at+"/metrics", right.Tokens()[0]); got != http.StatusBadRequest {
					t.Errorf("%s answers plain HTTP with %d", at, got)
				}
				checkToken(t, "https://"+at+"/metrics", right, wrong)
			case at == gateway:
				kind = "gateway"
				checkToken(t, "http://"+at+"/v1/info", right, wrong)
			default:
				checkMutualTLS(t, at, right, wrong)
			}
			t.Logf("%s %s: %s", p.network, at, kind)
			seen = append(seen, kind)
		}
	}
	// Mutual TLS: control and data of two nodes and two workers, and raft of one node.
	for kind, want := range map[string]int{"mutual TLS": 9, "gossip packets": 2, "gossip streams": 2, "HTTPS": 3, "gateway": 1} {
		if got := strings.Count(strings.Join(seen, ","), kind); got != want {
			t.Errorf("%d ports with %s, want %d: update docs/operate/security.md if a port was added", got, kind, want)
		}
	}
}

func clientTLS(t *testing.T, s testSecret) *tls.Config {
	t.Helper()
	c, err := s.ClientTLS()
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func checkToken(t *testing.T, url string, right, wrong testSecret) {
	t.Helper()
	config := &tls.Config{RootCAs: clientTLS(t, right).RootCAs} // the authority is public
	for token, want := range map[string]int{"": http.StatusUnauthorized, wrong.Tokens()[0]: http.StatusUnauthorized, right.Tokens()[0]: http.StatusOK} {
		if got := statusOf(t, config, url, token); got != want {
			t.Errorf("%s with token %.8q: status %d, want %d", url, token, got, want)
		}
	}
}

func dialWithDeadline(t *testing.T, network, at string) net.Conn {
	t.Helper()
	conn, err := net.DialTimeout(network, at, patience)
	if err == nil {
		err = conn.SetDeadline(time.Now().Add(patience))
	}
	if err != nil {
		t.Fatal(err)
	}
	return conn
}

func checkMutualTLS(t *testing.T, at string, right, wrong testSecret) {
	t.Helper()
	plain := dialWithDeadline(t, "tcp", at)
	defer plain.Close()
	_, _ = io.WriteString(plain, "a client that does not speak TLS\n")
	const alert = 0x15
	if answer, err := io.ReadAll(plain); errors.Is(err, os.ErrDeadlineExceeded) || len(answer) > 0 && answer[0] != alert {
		t.Errorf("%s answers a plain client with %q, %v", at, answer, err)
	}
	// With TLS 1.3 the server's verdict on a certificate arrives with the first read.
	verdict := func(certificates []tls.Certificate) error {
		config := clientTLS(t, right)
		config.Certificates = certificates
		conn := tls.Client(dialWithDeadline(t, "tcp", at), config)
		defer conn.Close()
		if err := conn.Handshake(); err != nil {
			t.Fatalf("%s: %v", at, err)
		}
		if len(certificates) > 0 && certificates[0].Leaf.Issuer.CommonName == "Weir cluster secret "+right.Fingerprint() {
			_ = conn.CloseWrite() // otherwise the server waits for a greeting
		}
		_, err := io.ReadAll(conn)
		return err
	}
	if err := verdict(nil); !strings.Contains(fmt.Sprint(err), "remote error: tls: certificate required") {
		t.Errorf("%s without a certificate: %v", at, err)
	}
	if err := verdict(clientTLS(t, wrong).Certificates); !strings.Contains(fmt.Sprint(err), "remote error: tls: bad certificate") {
		t.Errorf("%s with another secret: %v", at, err)
	}
	if err := verdict(clientTLS(t, right).Certificates); strings.Contains(fmt.Sprint(err), "remote error") {
		t.Errorf("%s with the secret: %v", at, err)
	}
}

// checkGossipStreams has nodes try to join. That a node with the secret can, the cluster itself shows.
func checkGossipStreams(t *testing.T, at string, wrong testSecret) {
	t.Helper()
	for _, define := range [][]string{nil, {wrong.setting()}} {
		n := startNode(t, nil, append(define, "weir.bootstrap-expect=0")...)
		n.await("joining "+at+" is refused", func() bool { return errors.Is(n.p.Peers.Gossip().Join(at), membership.ErrWrongKey) })
		n.alone()
		n.p.Close()
	}
}

// checkGossipPackets sends three pings of memberlist: plain, with another key, and with the key. Pings are answered in
// order, so the first answer must be for the last.
func checkGossipPackets(t *testing.T, at string, right, wrong testSecret) {
	t.Helper()
	const version, nonceSize = 1, 12
	ping := func(number byte) []byte { return append([]byte("\x00\x81\xa5SeqNo"), number) }
	aead := func(s testSecret) cipher.AEAD {
		block, err := aes.NewCipher(s.GossipKeys()[0])
		if err != nil {
			t.Fatal(err)
		}
		gcm, err := cipher.NewGCM(block)
		if err != nil {
			t.Fatal(err)
		}
		return gcm
	}
	seal := func(s testSecret, message []byte) []byte {
		nonce := make([]byte, nonceSize)
		return aead(s).Seal(append([]byte{version}, nonce...), nonce, message, nil)
	}
	conn := dialWithDeadline(t, "udp", at)
	defer conn.Close()
	for _, packet := range [][]byte{ping(1), seal(wrong, ping(2)), seal(right, ping(3))} {
		if _, err := conn.Write(packet); err != nil {
			t.Fatal(err)
		}
	}
	packet := make([]byte, 1500)
	n, err := conn.Read(packet)
	if err != nil || n <= 1+nonceSize {
		t.Fatalf("%s does not answer a ping with the key: %v", at, err)
	}
	answer, err := aead(right).Open(nil, packet[1:1+nonceSize], packet[1+nonceSize:n], nil)
	if err != nil || !strings.Contains(string(answer), "SeqNo\x03") {
		t.Errorf("%s first answers %q, %v", at, answer, err)
	}
}

// TestSecuredClusterOfTheManual runs the first script of docs/operate/security.md. Only its ports are changed.
func TestSecuredClusterOfTheManual(t *testing.T) {
	if testing.Short() {
		t.Skip("starts processes")
	}
	t.Parallel()
	page, err := os.ReadFile("../docs/operate/security.md")
	if err != nil {
		t.Fatal(err)
	}
	_, script, _ := strings.Cut(string(page), "```sh\n")
	script, _, _ = strings.Cut(script, "```")
	if n := strings.Count(script, "\n"); n == 0 || n > 10 {
		t.Fatalf("the script has %d lines", n)
	}
	dir, first := t.TempDir(), portblock.For(t)
	self, err := os.Executable()
	if err == nil {
		err = os.Symlink(self, filepath.Join(dir, "weir"))
	}
	if err != nil {
		t.Fatal(err)
	}
	env, port := append(os.Environ(), asNode+"=1", "PATH="+dir+":"+os.Getenv("PATH")), map[string]string{}
	for i, key := range []string{"WEIR_GOSSIP_PORT", "WEIR_REST_PORT", "WEIR_CONTROL_PORT", "WEIR_RAFT_PORT", "WEIR_TASKMANAGER_DATA_PORT"} {
		port[key] = strconv.Itoa(first + i)
		env = append(env, key+"="+port[key])
	}
	script = strings.NewReplacer(":7946", ":"+port["WEIR_GOSSIP_PORT"], ":8081", ":"+port["WEIR_REST_PORT"]).Replace(script)
	const done = "the script has ended"
	out := &logLines{}
	cmd := exec.Command("sh", nodetest.Put(t, filepath.Join(dir, "script"), "set -e\ntrap 'echo "+done+": $?' EXIT\n"+script))
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = dir, env, out, out, &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // the nodes are in the shell's process group
		_ = cmd.Wait()                                      // returns when they have closed their output
		if t.Failed() {
			t.Log(out)
		}
	}()
	wait.Until(t, done, func() bool { return out.has(done) })
	if !out.has(done+": 0") || !out.has("| secured ") {
		t.Error("the script fails, or its query has no result")
	}
	for i := range 3 {
		if !out.has(fmt.Sprintf("127.0.0.%d:", i+1), "jobmanager") {
			t.Errorf("node %d is not listed as a member", i+1)
		}
	}
	if code, _, _ := node(t, nil, "list", "--node", "127.0.0.1:"+port["WEIR_REST_PORT"]); code == 0 {
		t.Error("a command without the secret is answered")
	}
}

// TestGatewayCommandWithSecret checks that a gateway which holds the secret does not lend it to every local client.
func TestGatewayCommandWithSecret(t *testing.T) {
	if testing.Short() {
		t.Skip("starts processes")
	}
	t.Parallel()
	s := newSecret(t)
	n := startNode(t, nil, s.setting()).leads(1)
	start := func(flags ...string) (url string) {
		at, out := portblock.Address(portblock.For(t)), &logLines{}
		cmd := exec.Command(os.Args[0], append([]string{"sql", "gateway", "--listen", at, "--data-dir", n.dir}, flags...)...)
		cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), asNode+"=1", "WEIR_SECRET_FILE="+s.file), out, out
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup((&nodeProcess{cmd: cmd}).kill)
		wait.Until(t, "the gateway starts or fails", func() bool { return out.has("SQL gateway at") || out.has("error:") })
		if out.has("error:") {
			t.Fatal(out)
		}
		return "http://" + at + "/v1/info"
	}
	checkToken(t, start(), s, newSecret(t))
	if got := statusOf(t, nil, start("--no-auth"), ""); got != http.StatusOK {
		t.Errorf("with --no-auth: status %d", got)
	}
}
