package node

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
)

// shortHandshake is short enough to wait for, and long enough for the test's own requests on a busy machine.
const shortHandshake = "weir.handshake.timeout=2s"

// stranger connects to a port, sends text, and waits until the node has closed the connection. cut says that the stranger
// closes its own half behind the text.
func stranger(t *testing.T, at, text string, cut bool) (answer string) {
	t.Helper()
	conn, err := net.Dial("tcp", at)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := io.WriteString(conn, text); err != nil {
		t.Fatal(err)
	}
	if cut {
		if err := conn.(*net.TCPConn).CloseWrite(); err != nil {
			t.Fatal(err)
		}
	}
	if err := conn.SetReadDeadline(time.Now().Add(20 * time.Second)); err != nil {
		t.Fatal(err)
	}
	b, err := io.ReadAll(io.LimitReader(conn, 1<<20))
	if errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("%s: the connection with %.60q is still open", at, text)
	}
	return string(b)
}

// noise is the same garbage each time.
func noise(n int) string {
	b := make([]byte, n)
	random := rand.NewChaCha8([32]byte{1})
	_, _ = random.Read(b) // never fails
	return "\xfe" + string(b[1:])
}

const clientHello = "\x16\x03\x01\x05\xb7\x01\x00\x05\xb3\x03\x03 and so on"

// TestGarbage: what is no message closes its connection, with a line in the log that says why, on each port; the job goes on.
func TestGarbage(t *testing.T) {
	t.Parallel()
	n := startNode(t, []Job{crossedJob()}, shortHandshake, "taskmanager.numberOfTaskSlots=2").leads(2)
	id := n.submit("crossed", 1, map[string]string{"output": t.TempDir(), "count": endless})
	n.await("it runs", func() bool { return n.state(id) == "RUNNING" })
	control, data, raft := n.p.Engine.ControlAddress(), n.p.Engine.Data.Addr().String(), n.raft().RaftAddress()
	get := "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"
	for _, c := range []struct {
		port, at, text string
		cut            bool
		says           []string
	}{
		{"gossip", n.gossip(), get, false, []string{"begins with byte 0x47: this is not gossip", "peer=127.0.0.1"}},
		{"gossip", n.gossip(), clientHello, false, []string{"begins with byte 0x16: this is not gossip"}},
		{"gossip", n.gossip(), noise(1000), false, []string{"begins with byte 0xfe: this is not gossip"}},
		{"gossip", n.gossip(), "\x06\x83\xa5No", true, []string{"gossip", "unexpected EOF"}},
		{"gossip", n.gossip(), "\x06\x83\xa5Nodes\xce\xff\xff\xff\xff", false, []string{"a gossip header with Nodes 4294967295, the limit is 20000"}},
		{"control", control, get, false, []string{"a control connection is closed", "it does not begin as a control connection does", "peer=127.0.0.1"}},
		{"control", control, clientHello, false, []string{"a control connection is closed", "the other end speaks TLS, and this node does not"}},
		{"control", control, "weirctl1\x03red\xff\xff\xff\x7f", false, []string{"a control connection is closed", "its hello is damaged: a text of"}},
		{"control", control, "weirctl1\x03red", true, []string{"a control connection is closed", "its hello is damaged: unexpected EOF"}},
		{"raft", raft, get, false, []string{"raft refuses a connection", "this is not a Weir JobManager"}},
		{"raft", raft, clientHello, false, []string{"raft refuses a connection", "the other end speaks TLS, and this node does not"}},
		{"raft", raft, "weir-raft\x01\x40abc", true, []string{"raft refuses a connection", "its hello is cut short"}},
		{"data", data, get, false, []string{"data connection failed", "it looks like HTTP: is this the address of another port?"}},
		{"data", data, clientHello + "                    ", false, []string{"data connection failed", "it looks like TLS: is TLS on at one end only?"}},
		{"data", data, noise(1000), false, []string{"data connection failed", "garbage"}},
		{"data", data, "W\x01\x00", true, []string{"data connection failed", "the other end has closed the connection in the middle of a message"}},
		{"HTTP", n.Access.Address, noise(1000), false, []string{"closed a connection that sent no HTTP request", "from=127.0.0.1", "bytes="}},
		{"HTTP", n.Access.Address, clientHello, false, nil},
		{"HTTP", n.Access.Address, "POST /jobs HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9", true, nil},
	} {
		stranger(t, c.at, c.text, c.cut)
		n.says(c.says...)
	}
	// A hello that is right, and then no message of raft's.
	stranger(t, raft, "weir-raft\x01\x00\x04evil"+noise(4000), true)
	udp, err := net.Dial("udp", n.gossip())
	if err != nil {
		t.Fatal(err)
	}
	defer udp.Close()
	if _, err := io.WriteString(udp, noise(1000)); err != nil {
		t.Fatal(err)
	}
	n.says("gossip", "msg type", "254")
	if j, err := n.Job(n.ctx, id); err != nil || j.State != "RUNNING" || j.Restarts != 0 {
		t.Errorf("%v, %+v", err, j)
	}
	n.lives(1)
}

// TestTooLargeRequests: heads and bodies have limits, and the client is told.
func TestTooLargeRequests(t *testing.T) {
	t.Parallel()
	n := startNode(t, nil)
	head := stranger(t, n.Access.Address, "GET / HTTP/1.1\r\nHost: localhost\r\nX: "+strings.Repeat("x", 64<<10)+"\r\n\r\n", false)
	if !strings.HasPrefix(head, "HTTP/1.1 431 ") {
		t.Errorf("%.100q", head)
	}
	body := stranger(t, n.Access.Address,
		"POST /weir/v1/jobs HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: 99999999999\r\n\r\n{", false)
	if !strings.HasPrefix(body, "HTTP/1.1 413 ") {
		t.Errorf("%.400q", body)
	}
}

// TestSlowClients: connections that bring a request, or say who they are, a byte at a time or never are closed in time, and
// meanwhile others are answered.
func TestSlowClients(t *testing.T) { bubble.Test(t, testSlowClients) }

func testSlowClients(t *testing.T) {
	n := startNode(t, []Job{crossedJob()}, shortHandshake).leads(1)
	const each = 20
	ports := map[string]string{n.Access.Address: "GET /overview HTTP/1.1\r\nHost: localhost\r\nX-Slow: ",
		n.p.Engine.ControlAddress(): "weirctl1\x40", n.p.Engine.Data.Addr().String(): "W", n.raft().RaftAddress(): "weir-raft\x01\x40"}
	closed := make(chan error, each*len(ports))
	for at, begin := range ports {
		for range each {
			go func() { closed <- drip(t, at, begin) }() // ends when the node has closed the connection
		}
	}
	client := httpClient(t, nil)
	n.await("others are answered", func() bool {
		resp, err := client.Get("http://" + n.Access.Address + "/overview")
		if err == nil {
			resp.Body.Close()
		}
		return err == nil && resp.StatusCode == http.StatusOK
	})
	for range each * len(ports) {
		if err := <-closed; err != nil {
			t.Error(err)
		}
	}
	n.says("closed a connection that sent no HTTP request", "bytes=")
	n.says("a control connection is closed", "no hello came within 2s")
	n.says("data connection failed", "no HELLO came within 2s")
	n.says("raft refuses a connection", "no handshake within 2s")
	n.lives(1)
}

// drip sends a byte now and then until the other end has closed the connection.
func drip(t *testing.T, at, begin string) error {
	conn, err := dial(t, at)
	if err != nil {
		return err
	}
	defer conn.Close()
	text := begin
	for range 150 {
		if _, err := io.WriteString(conn, text); err != nil {
			return nil
		}
		text = "x"
		wait.Elapse(400 * time.Millisecond) // five bytes within shortHandshake: less than any hello
	}
	return fmt.Errorf("%s: a connection that says %q and no more is still open", at, begin)
}
