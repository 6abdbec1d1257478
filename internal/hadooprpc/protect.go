package hadooprpc

import (
	"bytes"
	"encoding/binary"
	"errors"
	"net"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/spnego"
)

// ProtectRequests returns a connection for the HDFS library, which logs in to a NameNode with the Kerberos client. If the login agrees on
// integrity or privacy, the library checks the replies but would send its requests unprotected. This connection wraps them.
func ProtectRequests(conn net.Conn, kerberos *client.Client) net.Conn {
	return &protected{Conn: conn, kerberos: kerberos}
}

type protected struct {
	net.Conn
	kerberos *client.Client
	layer    kerberosLayer
	agreed   protection // 0 during the login
}

// Write takes one packet at a time, as the library writes them.
func (p *protected) Write(b []byte) (int, error) {
	if p.agreed == 0 {
		if err := p.follow(b); err != nil {
			return 0, err
		}
		return p.Conn.Write(b)
	}
	if p.agreed&(integrity|privacy) == 0 {
		return p.Conn.Write(b)
	}
	outer, err := wrapped(&p.layer, nil, b)
	if err == nil {
		_, err = p.Conn.Write(outer)
	}
	if err != nil {
		return 0, err
	}
	return len(b), nil
}

// follow learns the session key and the protection from the packets of the login.
func (p *protected) follow(b []byte) error {
	if bytes.HasPrefix(b, []byte("hrpc")) {
		return nil
	}
	_, m, err := readPacket(bytes.NewReader(b))
	if err != nil {
		return err
	}
	switch m.Int(2) {
	case saslInitiate:
		var token spnego.KRB5Token
		if err := token.Unmarshal(m.Get(3)); err != nil {
			return err
		}
		ticket, key, err := p.kerberos.GetServiceTicket(token.APReq.Ticket.SName.PrincipalNameString()) // from its cache
		if err == nil && !bytes.Equal(ticket.EncPart.Cipher, token.APReq.Ticket.EncPart.Cipher) {
			p.layer.key.KeyType = 0 // the ticket has just been replaced: a wrap fails, and the library connects again
			return nil
		}
		p.layer.key = key
		return err
	case saslResponse:
		var token gssapi.WrapToken
		if token.Unmarshal(m.Get(3), false) != nil || len(token.Payload) == 0 {
			return errors.New("the Kerberos login names no protection")
		}
		p.agreed = protection(token.Payload[0]) | authentication
		p.layer.encrypt, p.layer.sent = p.agreed&privacy != 0, token.SndSeqNum+1
	}
	return nil
}

// Tunnel returns a connection for the HDFS library, which believes that it uses simple authentication. Its own login with a token
// supports neither integrity nor privacy.
func (c *Conn) Tunnel() net.Conn { return &tunnel{Conn: c.conn, inner: c} }

type tunnel struct {
	net.Conn
	inner   *Conn
	opening []byte // what has arrived of the library's header and connection context, which the login has replaced
	opened  bool
}

// afterOpening returns the part of b that follows the opening, however the library divides its writes.
func (t *tunnel) afterOpening(b []byte) []byte {
	const header, length = 7, 4 // bytes; the context follows its length
	if t.opened {
		return b
	}
	t.opening = append(t.opening, b...)
	if len(t.opening) < header+length {
		return nil
	}
	end := header + length + int(binary.BigEndian.Uint32(t.opening[header:]))
	t.opened = len(t.opening) >= end
	return t.opening[min(end, len(t.opening)):]
}

func (t *tunnel) Write(b []byte) (int, error) {
	if calls := t.afterOpening(b); len(calls) > 0 {
		if err := t.inner.write(calls); err != nil {
			return 0, err
		}
	}
	return len(b), nil
}

func (t *tunnel) Read(b []byte) (int, error) { return t.inner.reader().Read(b) }
