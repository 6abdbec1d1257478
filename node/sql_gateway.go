package node

import (
	"errors"
	"fmt"
	"net"
	"strconv"

	"github.com/weirstream/weir/node/cli"
	"github.com/weirstream/weir/node/sqlengine"
)

// openSQL has the node answer the SQL gateway protocol, if it is to. Sessions are clients of the node's own API.
func (p *process) openSQL() error {
	if p.set.SQLPort == 0 {
		return nil
	}
	if p.set.HTTPTokenFile != "" {
		return errors.New("sql-gateway.endpoint.rest.port: the protocol has no password, and weir.http.token.file asks for one: " +
			"leave it off, and run node sql gateway --token-file FILE where only you reach it")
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
	p.ended.Add(1)
	go func() { // ends when the process is closed
		defer p.ended.Done()
		if err := sqlengine.Serve(p.ctx, l, cli.SQLSession(p.ctx, own)); err != nil {
			p.log.Error("the SQL gateway ends", "error", err)
		}
	}()
	return nil
}
