package control

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/internal/backoff"
	"github.com/weirstream/weir/internal/network"
)

// Options are what both directions of a process must know.
type Options struct {
	// Cluster is the id of the cluster, "" as long as it is not known.
	Cluster func() string
	// Member names this start of the process.
	Member string
	// Protocol names the format of the messages.
	Protocol string
	Log      *slog.Logger
	// ServerTLS and ClientTLS make the configuration of a new connection; nil is plain TCP.
	ServerTLS, ClientTLS func() (*tls.Config, error)
	// HelloTimeout bounds everything up to the end of hello, both ways; 0 is 3 s. LetterTimeout is how long a peer has to send
	// a message that it has begun; 0 is 10 s.
	HelloTimeout, LetterTimeout time.Duration
	// WriteTimeout is how long a peer may accept nothing before its connection is closed; 0 is 10 s.
	WriteTimeout time.Duration
	// Refused is told that nobody listens at an address that something was sent to: the process there has ended. A peer that
	// hangs up on messages is called once more for that, whether or not there is something to send. Refused is called on a
	// goroutine of the Client, and must not wait. Nil for nobody.
	Refused func(address string)
	// Passing reports whether a process at an address comes and goes with its work, so that its end is no news. Nil for none.
	Passing func(address string) bool
	// Network carries the connections of a Client; nil is that of the operating system.
	Network network.Network
}

// complete fills in what was left out.
func (o Options) complete() Options {
	o.HelloTimeout, o.LetterTimeout = cmp.Or(o.HelloTimeout, helloTimeout), cmp.Or(o.LetterTimeout, letterTimeout)
	o.WriteTimeout, o.Network = cmp.Or(o.WriteTimeout, writeTimeout), network.OrSystem(o.Network)
	return o
}

func (o Options) hello() hello {
	return hello{cluster: o.Cluster(), member: o.Member, protocol: o.Protocol}
}

// Limits of what is sent.
const (
	// helloTimeout is far above a round trip, on a busy machine too.
	helloTimeout = 3 * time.Second
	// letterTimeout is far above what maxMessage takes on a slow network.
	letterTimeout = 10 * time.Second
	// writeTimeout outlasts a peer's pause of some seconds.
	writeTimeout = 10 * time.Second
	// idleAfter is when a connection that carries nothing is closed. Longer than any heartbeat.
	idleAfter = time.Minute
	// maxQueue is how many messages wait for a peer.
	maxQueue = 8192
	// first and last pause between two attempts to reach a peer.
	firstPause, lastPause = 50 * time.Millisecond, time.Second
	// keepAlive finds peers that are gone without a word.
	keepAlive = 5 * time.Second
)

// Client sends messages to other processes: actors.Network.
type Client struct {
	o     Options
	ctx   context.Context
	close context.CancelFunc
	wait  sync.WaitGroup

	mu    sync.Mutex // guards peers
	peers map[string]chan letter
}

// NewClient makes a Client. Close ends it.
func NewClient(o Options) *Client {
	ctx, cancel := context.WithCancel(context.Background())
	return &Client{o: o.complete(), ctx: ctx, close: cancel, peers: map[string]chan letter{}}
}

// Close drops what has not been sent, and waits for the goroutines.
func (p *Client) Close() {
	p.close()
	p.wait.Wait()
}

// Send implements actors.Network.
func (p *Client) Send(address, id string, message []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ctx.Err() != nil {
		return
	}
	queue := p.peers[address]
	if queue == nil {
		queue = make(chan letter, maxQueue)
		p.peers[address] = queue
		p.wait.Add(1)
		go p.serve(address, queue) // ends when the peer is idle, or with Close
	}
	select {
	case queue <- letter{id, message}:
	default: // the asker will ask again
	}
}

// serve writes what is queued for a peer.
func (p *Client) serve(address string, queue chan letter) {
	defer p.wait.Done()
	initial := backoff.Exponential{First: firstPause, Longest: lastPause}
	pauses, said := initial, ""
	for p.ctx.Err() == nil {
		sent, err := p.connection(address, queue, func() { pauses, said = initial, "" })
		if err == nil {
			return // idle
		}
		if errors.Is(err, syscall.ECONNREFUSED) && p.o.Refused != nil {
			p.o.Refused(address)
		}
		if text := err.Error(); text != said && p.ctx.Err() == nil {
			level := slog.LevelWarn
			if p.o.Passing != nil && p.o.Passing(address) {
				level = slog.LevelDebug
			}
			p.o.Log.Log(p.ctx, level, "a process cannot be reached", "peer", address, "error", text)
			said = text
		}
		pauses.Wait(p.ctx)
		if !sent && p.forget(address, queue) {
			return // nobody has written to it since
		}
		p.drop(queue)
	}
}

// forget ends the service of a peer to which nothing is to be sent.
func (p *Client) forget(address string, queue chan letter) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(queue) > 0 {
		return false
	}
	delete(p.peers, address)
	return true
}

// drop forgets what has waited: it is old, and whoever needs an answer asks again.
func (p *Client) drop(queue chan letter) {
	for {
		select {
		case <-queue:
		default:
			return
		}
	}
}

// connection serves one connection, and says whether it carried anything. No error is that it ended for want of messages.
func (p *Client) connection(address string, queue chan letter, up func()) (sent bool, err error) {
	conn, err := p.dial(address)
	if err != nil {
		return false, err
	}
	defer conn.Close()
	stop := context.AfterFunc(p.ctx, func() { conn.Close() })
	defer stop()
	gone := make(chan struct{})
	p.wait.Add(1)
	go func() { // ends when the connection does: nothing is ever sent this way after hello
		defer p.wait.Done()
		defer close(gone)
		var b [1]byte
		_, _ = conn.Read(b[:]) // any result means that the connection has ended
	}()
	up()
	idle := time.NewTimer(idleAfter)
	defer idle.Stop()
	var buf []byte
	for {
		select {
		case l := <-queue:
			buf = l.append(buf[:0])
			for more := true; more && len(buf) < 64<<10; {
				select {
				case l := <-queue:
					buf = l.append(buf)
				default:
					more = false
				}
			}
			if err := conn.SetWriteDeadline(time.Now().Add(p.o.WriteTimeout)); err != nil {
				return sent, err
			}
			if _, err := conn.Write(buf); err != nil {
				return sent, err
			}
			sent = true
			idle.Reset(idleAfter)
		case <-gone:
			return sent, errors.New("the connection was closed by the other end")
		case <-idle.C:
			if p.forget(address, queue) {
				return sent, nil
			}
			idle.Reset(idleAfter)
		}
	}
}

func (p *Client) dial(address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(p.ctx, p.o.HelloTimeout)
	defer cancel()
	conn, err := p.o.Network.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetKeepAlivePeriod(keepAlive) // the default period works too
	}
	if p.o.ClientTLS != nil {
		cfg, err := p.o.ClientTLS()
		if err != nil {
			conn.Close()
			return nil, err
		}
		conn = tls.Client(conn, cfg)
	}
	if err := p.greet(conn); err != nil {
		conn.Close()
		return nil, cluster.HandshakeError(err)
	}
	return conn, nil
}

func (p *Client) greet(conn net.Conn) error {
	if err := conn.SetDeadline(time.Now().Add(p.o.HelloTimeout)); err != nil {
		return err
	}
	own := p.o.hello()
	if err := own.write(conn); err != nil {
		return err
	}
	peer, err := readHello(bufio.NewReaderSize(conn, 4096))
	if err != nil {
		return err
	}
	if why := own.refuse(peer); why != "" {
		return errors.New(why)
	}
	return conn.SetDeadline(time.Time{})
}

// Post is the former name of Client.
//
// Deprecated: use Client.
type Post = Client

// NewPost is the former name of NewClient.
//
// Deprecated: use NewClient.
func NewPost(o Options) *Client { return NewClient(o) }
