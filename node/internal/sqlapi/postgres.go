package sqlapi

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strconv"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/node/internal/pgwire"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/sqlengine"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// postgresGate gives PostgreSQL's clients the TLS, the users and the audit log of HTTP. A password is a bearer token.
type postgresGate struct {
	*Cluster
	own    *client.Client
	tokens []string // of the cluster
}

// openPostgres has the node answer PostgreSQL's wire protocol.
func (a *Cluster) openPostgres() error {
	token, tokens, err := a.Access.Credentials.HTTPTokens()
	if err != nil {
		return err
	}
	if token != "" {
		tokens = append(tokens, token)
	}
	switch host := a.Set.PostgresHost; {
	case !a.Set.Submit: // a query reads all files that the node can read, as a program does
		return errors.New("weir.postgres.port is set, but this node runs no queries, as web.submit.enable is false")
	case host != "" && !net.ParseIP(host).IsLoopback() && (token == "" || !a.Access.Credentials.HTTPS()):
		return errors.New("weir.postgres.bind-address is not a loopback address, so HTTP needs TLS and a token: set weir.secret.file")
	}
	own, err := a.self()
	if err != nil {
		return err
	}
	host := a.Set.PostgresHost
	if host == "" {
		host = "127.0.0.1"
	}
	l, err := a.Network.Listen(net.JoinHostPort(host, strconv.Itoa(a.Set.PostgresPort)))
	if err != nil {
		return fmt.Errorf("weir.postgres.port: %w", err)
	}
	a.Log.Info("PostgreSQL's protocol", "address", l.Addr().String())
	gate := &postgresGate{a, own, tokens}
	a.StartLoop(proc.PortLoop("postgres", l, func(ctx context.Context, l net.Listener) {
		pgwire.Serve(ctx, l, gate, a.Set.PostgresConnections, a.Log)
	}))
	return nil
}

// TLS implements pgwire.Gate.
func (g *postgresGate) TLS() *tls.Config {
	if !g.Access.Credentials.HTTPS() {
		return nil
	}
	c := g.Access.Credentials.TLS.HTTPServer(g.Set.TLS.RESTMutual)
	c.NextProtos = []string{"postgresql"}
	if guard := g.Access.Guard; guard != nil && guard.WantsCertificates() && c.ClientAuth == tls.NoClientCert {
		c.ClientAuth = tls.RequestClientCert // the guard verifies it
	}
	return c
}

// Login implements pgwire.Gate.
func (g *postgresGate) Login(ctx context.Context, c pgwire.Credentials) (session.Config, func() (func(error), error), error) {
	if g.Access.Guard == nil {
		var err error
		switch {
		case len(g.tokens) == 0:
		case c.Password == "":
			err = pgwire.ErrNoPassword
		case !secret.HasBearer("Bearer "+c.Password, g.tokens...):
			err = errors.New("the password is not the cluster's token")
		}
		return g.session(ctx, false), func() (func(error), error) { return func(error) {}, nil }, err
	}
	needs := security.Permission{} // the login chooses it
	u, done, err := g.admit(ctx, c, "PostgreSQL login", nil, &needs)
	if err != nil {
		return session.Config{}, nil, err
	}
	done(nil)
	again := func() (func(error), error) { // the token may have been revoked, or the role
		_, done, err := g.admit(ctx, c, "PostgreSQL statement", &u, &needs)
		return done, err
	}
	return g.session(security.WithUser(ctx, u), needs.Action == security.Read), again, nil
}

func (g *postgresGate) session(ctx context.Context, reader bool) session.Config {
	configure := g.sqlSession
	if reader {
		configure = g.readerSession
	}
	cfg := configure(ctx, g.own)
	cfg.Engine = &postgresEngine{
		Cluster: cfg.Engine.(*sqlengine.Cluster), queryAccess: g.queryAccess(ctx), tableOwners: tableOwners{g.API},
		read: g.ReadTable, reader: reader,
	}
	return cfg
}

// admit authenticates and authorizes a request, and audits it: a refusal at once, or else by done. was is the user
// of the session, if there is one. needs is the right of the session, which a login sets.
func (g *postgresGate) admit(ctx context.Context, c pgwire.Credentials, request string, was *security.User,
	needs *security.Permission) (u security.User, done func(error), err error) {
	guard, r := g.Access.Guard, (&http.Request{Header: http.Header{}, RemoteAddr: c.From, TLS: c.TLS}).WithContext(ctx)
	if c.Password != "" {
		r.Header.Set("Authorization", "Bearer "+c.Password)
	}
	u, err = guard.Authenticate(r)
	e := security.Event{User: u.Name, Method: u.Method, From: c.From, Request: request, Status: http.StatusUnauthorized}
	switch {
	case errors.Is(err, security.ErrNoCredentials):
		return u, nil, pgwire.ErrNoPassword
	case err != nil:
	case u.Name != c.User:
		err = fmt.Errorf("the credentials belong to user %s: connect with that name", u.Name)
	case was != nil && was.Encode() != u.Encode():
		err = errors.New("the user's groups have changed: connect again")
	default:
		if was == nil {
			*needs = web.SessionPermission(guard, u)
		}
		e.Permission, e.Status = *needs, http.StatusForbidden
		err = guard.Authorize(u, e.Permission, nil)
	}
	if err != nil {
		e.Reason = err.Error()
		guard.Record(e)
		return u, nil, err
	}
	return u, func(failed error) { // its text may quote the statement, and so a secret
		if e.Status = http.StatusOK; failed != nil {
			e.Status = http.StatusBadRequest
		}
		guard.Record(e)
	}, nil
}
