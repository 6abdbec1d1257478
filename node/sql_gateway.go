//go:build !weir_lean || weir_sql

package node

import (
	"fmt"
	"net"
	"strconv"

	"github.com/weirstream/weir/node/sqlengine"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/sql/session"
)

// openSQL has the node answer the SQL gateway protocol, if it is to. Sessions are clients of the node's own API.
// The gateway asks for the same credentials as HTTP.
func (p *process) openSQL() error {
	if p.set.SQLPort == 0 {
		return nil
	}
	token, tokens, err := p.httpTokens()
	if err != nil {
		return err
	}
	if token != "" {
		tokens = append(tokens, token)
	}
	own, err := p.ownClient()
	if err != nil {
		return err
	}
	p.closing(own.Close)
	at := net.JoinHostPort("127.0.0.1", strconv.Itoa(p.set.SQLPort))
	l, err := net.Listen("tcp", at)
	if err != nil {
		return fmt.Errorf("sql-gateway.endpoint.rest.port: %w", err)
	}
	p.log.Info("SQL gateway", "address", "http://"+l.Addr().String())
	serve := func() error { return sqlengine.ServeWithTokens(p.ctx, l, p.sqlSession(p.ctx, own), tokens) }
	if p.guard != nil {
		sessionOf := func(u security.User) session.Config { return p.sqlSession(security.WithUser(p.ctx, u), own) }
		serve = func() error { return sqlengine.ServeUsers(p.ctx, l, p.guard, sessionOf) }
	}
	p.ended.Add(1)
	go func() { // ends when the process is closed
		defer p.ended.Done()
		if err := serve(); err != nil {
			p.log.Error("the SQL gateway has failed", "error", err)
		}
	}()
	return nil
}
