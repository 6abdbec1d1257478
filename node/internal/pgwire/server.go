package pgwire

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/sql/session"
)

// Limits of clients.
const (
	// maxSurplus is how many connections beyond the limit may be in their handshake, to be refused after it or to cancel a query.
	maxSurplus = 100
	// maxMessage and maxPassword are in bytes.
	maxMessage, maxPassword = 1 << 20, 16 << 10
	// loginTime bounds the handshake, writeTime the wait for a slow client, and statementTime a statement.
	loginTime, writeTime, statementTime = 30 * time.Second, 30 * time.Second, 10 * time.Minute
	// acceptPause follows a failure to accept, such as a lack of file descriptors.
	acceptPause = 100 * time.Millisecond
)

// Credentials identify a client. TLS is nil on a plain connection.
type Credentials struct {
	User, Password, From string
	TLS                  *tls.ConnectionState
}

// ErrNoPassword makes the server ask the client for one.
var ErrNoPassword = errors.New("a password is required: give your token")

// Gate decides who may run statements. All connections call it at once.
type Gate interface {
	// TLS is nil if connections are plain.
	TLS() *tls.Config
	// Login admits a client. admit is called before each statement; if it fails, the connection ends. done gets the
	// outcome of that statement, unless admit only checked a running one again. cfg.Engine is an Engine.
	Login(ctx context.Context, c Credentials) (cfg session.Config, admit func() (done func(error), err error), err error)
}

type server struct {
	gate    Gate
	limit   int // of connections
	log     *slog.Logger
	started atomic.Int64 // the connections that have sent their startup message, and count against the limit
	conns   sync.Map     // of *conn, by their secret keys
}

// Serve answers up to limit clients of l until ctx ends. It then closes l and all connections, and waits for them.
func Serve(ctx context.Context, l net.Listener, gate Gate, limit int, log *slog.Logger) {
	s := &server{gate: gate, limit: limit, log: log}
	defer context.AfterFunc(ctx, func() { _ = l.Close() })() // Accept then fails
	var all sync.WaitGroup
	defer all.Wait()
	ctx, disconnect := context.WithCancel(ctx)
	defer disconnect() // or a panic would wait for the clients
	places := make(chan struct{}, limit+maxSurplus)
	for ctx.Err() == nil {
		socket, err := l.Accept()
		if err != nil {
			select {
			case <-ctx.Done():
			case <-time.After(acceptPause):
			}
			continue
		}
		c := &conn{server: s}
		c.use(socket)
		select {
		case places <- struct{}{}:
			all.Go(func() { // ends with its socket
				defer func() { <-places }()
				c.serve(ctx)
			})
		default:
			c.refuseSurplus()
			_ = socket.Close() // nothing was read
		}
	}
	_ = l.Close() // it may be closed already
}

func (c *conn) refuseSurplus() {
	c.fail("FATAL", "53300", fmt.Errorf("too many connections: the limit of a node is %d; raise weir.postgres.max-connections", c.limit))
}

// conn is one client.
type conn struct {
	*server
	user, database string
	key            string                             // for cancellation
	running        atomic.Pointer[context.CancelFunc] // ends the current statement
	hangUp         func()                             // closes the connection, and ends its statements
	activity       activity

	config   session.Config
	session  *session.Session
	output   *output // takes the session's next result
	admit    func() (done func(error), err error)
	admitted func(error) // the done of the current statement

	configuration
	transaction
	statements     map[string]*statement
	statementBytes int
	portals        map[string]*portal
	codecs         *pgtype.Map

	quiet   atomic.Bool // the client wants no notices
	writing sync.Mutex  // guards what is sent: the goroutines of a query send notices
	socket  net.Conn
	input   clientReader
	backend *pgproto3.Backend
	buffer  *bufio.Writer
}

// writeBuffer is in bytes.
const writeBuffer = 32 << 10

// use makes socket the connection. What was read ahead before is dropped, so it cannot pass as encrypted.
func (c *conn) use(socket net.Conn) {
	c.buffer = bufio.NewWriterSize(timedWriter{socket}, writeBuffer)
	c.input.socket = socket
	c.socket, c.backend = socket, pgproto3.NewBackend(&c.input, c.buffer)
	c.backend.SetMaxBodyLen(maxPassword)
}

// timedWriter closes a connection whose client does not read.
type timedWriter struct{ net.Conn }

func (w timedWriter) Write(b []byte) (n int, err error) {
	if err = w.SetWriteDeadline(time.Now().Add(writeTime)); err == nil {
		n, err = w.Conn.Write(b)
	}
	if err != nil {
		_ = w.Close() // the next read ends the connection
	}
	return n, err
}

func (c *conn) serve(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	c.hangUp = cancel
	plain := c.socket
	context.AfterFunc(ctx, func() { _ = plain.Close() }) // the client learns of the end by it
	defer cancel()
	defer func() {
		if r := recover(); r != nil {
			c.log.Error("a PostgreSQL connection has ended with a panic: this is a bug", "panic", r, "stack", string(debug.Stack()))
		}
	}()
	defer func() { c.conns.Delete(c.key) }()
	m, state := c.start(ctx)
	if m == nil {
		return
	}
	defer c.started.Add(-1)
	if c.started.Add(1) > int64(c.limit) { // libpq would not show an earlier error
		c.refuseSurplus()
	} else if c.login(ctx, m, state) {
		c.answer(ctx)
	}
}

// queue adds messages to the buffer. After a failure nothing more is written.
func (c *conn) queue(messages ...pgproto3.BackendMessage) error {
	c.writing.Lock()
	defer c.writing.Unlock()
	for _, m := range messages {
		c.backend.Send(m)
	}
	return c.backend.Flush()
}

// send writes the buffer, and messages after it.
func (c *conn) send(messages ...pgproto3.BackendMessage) error {
	if err := c.queue(messages...); err != nil {
		return err
	}
	c.writing.Lock()
	defer c.writing.Unlock()
	return c.buffer.Flush()
}

// fail sends an error with its SQLSTATE.
func (c *conn) fail(severity, code string, err error) {
	m := &pgproto3.ErrorResponse{Severity: severity, SeverityUnlocalized: severity, Code: code, Message: cString(secret.Scrub(err.Error()))}
	if errors.Is(err, errChangedResult) {
		m.Routine = "RevalidateCachedQuery" // JDBC and asyncpg go by it
	}
	_ = c.send(m) // a broken connection ends at its next read
}

func (c *conn) notice(text string) {
	if !c.quiet.Load() {
		c.report("NOTICE", "00000", text)
	}
}

func (c *conn) report(severity, code, text string) {
	m := &pgproto3.NoticeResponse{Severity: severity, SeverityUnlocalized: severity, Code: code, Message: cString(text)}
	_ = c.send(m) // a broken connection ends at its next read
}
