package sqlapi

import (
	"context"
	"fmt"
	"net"
	"strconv"

	"github.com/weirstream/weir/node/internal/proc"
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
	a.StartLoop(proc.PortLoop("sql-gateway", l, func(ctx context.Context, l net.Listener) {
		var err error
		if a.Access.Guard == nil {
			err = sqlengine.ServeWithTokens(ctx, l, a.sqlSession(a.Ctx, own), tokens)
		} else {
			sessionOf := func(u security.User) session.Config { return a.sqlSession(security.WithUser(a.Ctx, u), own) }
			err = sqlengine.ServeUsers(ctx, l, a.Access.Guard, sessionOf)
		}
		if err != nil && ctx.Err() == nil {
			a.Log.Error("the SQL gateway has failed", "error", err)
		}
	}))
	return nil
}
