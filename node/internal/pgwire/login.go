package pgwire

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/node/internal/pgwire/pgcatalog"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session"
)

// protocolOption begins the names of startup parameters that extend the protocol.
const protocolOption = "_pq_."

// dialectDatabase is the database whose queries are in PostgreSQL's dialect.
const dialectDatabase = "postgres"

func (c *conn) hasDialect() bool { return c.database == dialectDatabase }

// start reads the messages that begin a connection, and returns the startup message, or nil.
func (c *conn) start(ctx context.Context) (*pgproto3.StartupMessage, *tls.ConnectionState) {
	if c.socket.SetDeadline(time.Now().Add(loginTime)) != nil {
		return nil, nil
	}
	config := c.gate.TLS()
	var state *tls.ConnectionState
	for {
		m, err := c.backend.ReceiveStartupMessage()
		if err != nil {
			c.fail("FATAL", "08P01", err)
			return nil, nil
		}
		switch m := m.(type) {
		case *pgproto3.CancelRequest:
			c.cancel(string(binary.BigEndian.AppendUint32(nil, m.ProcessID)) + string(m.SecretKey))
			return nil, nil
		case *pgproto3.StartupMessage:
			if config != nil && state == nil { // I2
				c.fail("FATAL", "28000", errors.New("this cluster requires TLS: connect with sslmode=verify-full"))
				return nil, nil
			}
			return m, state
		}
		if _, asksForTLS := m.(*pgproto3.SSLRequest); !asksForTLS || config == nil || state != nil {
			if _, err := c.socket.Write([]byte{'N'}); err != nil { // the client has gone
				return nil, nil
			}
			continue
		}
		secure := tls.Server(c.socket, config)
		if _, err := c.socket.Write([]byte{'S'}); err != nil || secure.HandshakeContext(ctx) != nil { // TLS tells the client
			return nil, nil
		}
		c.use(secure)
		state = new(secure.ConnectionState())
	}
}

func (c *conn) login(ctx context.Context, m *pgproto3.StartupMessage, state *tls.ConnectionState) bool {
	options := slices.Sorted(maps.Keys(m.Parameters))
	options = slices.DeleteFunc(options, func(name string) bool { return !strings.HasPrefix(name, protocolOption) })
	// The field has the major version too: libpq insists on it.
	offer := &pgproto3.NegotiateProtocolVersion{NewestMinorProtocol: pgproto3.ProtocolVersion30, UnrecognizedOptions: options}
	if (m.ProtocolVersion != pgproto3.ProtocolVersion30 || len(options) > 0) && c.send(offer) != nil {
		return false
	}
	shown := Credentials{User: m.Parameters["user"], From: c.socket.RemoteAddr().String(), TLS: state}
	cfg, admit, err := c.gate.Login(ctx, shown)
	if errors.Is(err, ErrNoPassword) {
		if c.send(&pgproto3.AuthenticationCleartextPassword{}) != nil {
			return false
		}
		answer, _ := c.backend.Receive() // psql hangs up to ask its user
		if password, ok := answer.(*pgproto3.PasswordMessage); ok {
			shown.Password = password.Password
			cfg, admit, err = c.gate.Login(ctx, shown)
		}
	}
	if err != nil {
		c.fail("FATAL", "28000", err)
		return false
	}
	// Clients name the database after the user unless they are told another.
	if name := m.Parameters["database"]; !slices.Contains([]string{"", shown.User, "weir", "default_database", dialectDatabase}, name) {
		c.fail("FATAL", "3D000", fmt.Errorf("cannot connect to database %q: connect to postgres or weir, and select a database with USE", name))
		return false
	}
	cfg.Settings = session.Settings{jobconfig.RuntimeMode: "batch"} // the protocol cannot retract a row
	cfg.Detach, cfg.Notes, cfg.Unused, cfg.Dropped = true, c.notice, c.notice, c.notice
	cfg.Output = func(session.Settings, bool) (results.Output, error) { return c.output, nil }
	cfg.Started = func(_ string, query bool) {
		if query && c.output.started != nil {
			close(c.output.started)
		}
	}
	key := make([]byte, 8)
	_, _ = rand.Read(key)               // it never fails
	key[0] = key[0]&0x7f | firstPID>>24 // clients take the first half for a process id
	c.config, c.admit, c.key, c.user, c.database = cfg, admit, string(key), shown.User, cmp.Or(m.Parameters["database"], shown.User)
	c.config.MarksUUIDs = c.hasDialect()
	c.status, c.statements, c.portals, c.codecs = idle, map[string]*statement{}, map[string]*portal{}, pgtype.NewMap()
	if err := c.configure(m.Parameters); err != nil {
		c.fail("FATAL", sqlState(err), err)
		return false
	}
	c.backend.SetMaxBodyLen(maxMessage)
	c.activity.row = pgcatalog.Backend{
		PID: c.pid(), Database: c.database, User: c.user, Type: "client backend", State: "idle", Client: shown.From, Start: time.Now(),
	}
	c.conns.Store(c.key, c)
	err = c.queue(&pgproto3.AuthenticationOk{}, &pgproto3.BackendKeyData{ProcessID: binary.BigEndian.Uint32(key), SecretKey: key[4:]})
	return err == nil && c.ready() == nil && c.socket.SetReadDeadline(time.Time{}) == nil
}

func (c *conn) newSession() {
	c.session = session.New(c.config)
	c.readSession()
}

// cancel ends the statement of the connection with this key, if it runs one.
func (s *server) cancel(key string) {
	if c, ok := s.conns.Load(key); ok {
		if cancel := c.(*conn).running.Load(); cancel != nil {
			(*cancel)()
		}
	}
}
