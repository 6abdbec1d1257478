package sqlapi

import (
	"fmt"
	"net"
	"strconv"

	"github.com/weirstream/weir/node/sqlengine"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/sql/session"
)

// openGateway has the node answer the SQL gateway protocol. It asks for the same credentials as HTTP.
func (a *Cluster) openGateway() error {
	token, tokens, err := a.Access.Credentials.HTTPTokens()
	if err != nil {
		return err
	}
	if token != "" {
		tokens = append(tokens, token)
	}
	own, err := a.self()
	if err != nil {
		return err
	}
	at := net.JoinHostPort("127.0.0.1", strconv.Itoa(a.Set.SQLPort))
	l, err := a.Network.Listen(at)
	if err != nil {
		return fmt.Errorf("sql-gateway.endpoint.rest.port: %w", err)
	}
	a.Log.Info("SQL gateway", "address", "http://"+l.Addr().String())
	serve := func() error { return sqlengine.ServeWithTokens(a.Ctx, l, a.sqlSession(a.Ctx, own), tokens) }
	if a.Access.Guard != nil {
		sessionOf := func(u security.User) session.Config { return a.sqlSession(security.WithUser(a.Ctx, u), own) }
		serve = func() error { return sqlengine.ServeUsers(a.Ctx, l, a.Access.Guard, sessionOf) }
	}
	a.Go(func() {
		if err := serve(); err != nil {
			a.Log.Error("the SQL gateway has failed", "error", err)
		}
	})
	return nil
}
