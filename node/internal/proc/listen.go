package proc

import (
	"errors"
	"fmt"
	"net"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/internal/network"
	"github.com/weirstream/weir/node/settings"
)

// PortKeys are the settings of the ports.
var PortKeys = map[string]string{
	"gossip": "weir.gossip.port", "control": "weir.control.port", "raft": "weir.raft.port", "data": "taskmanager.data.port",
	"HTTP": "rest.port",
}

// WithPortKey adds to the error of a port which setting is about it.
func WithPortKey(err error) error {
	var port *cluster.ListenError
	if !errors.As(err, &port) {
		return err
	}
	return fmt.Errorf("%w: change %s (0 picks a free port), or see the host settings in node config --all", err, PortKeys[port.What])
}

// Listen opens a port, and returns the address at which others reach it.
func Listen(n network.Network, what string, e settings.Endpoint) (net.Listener, string, error) {
	ln, err := n.Listen(e.Bind)
	if err != nil {
		return nil, "", &cluster.ListenError{What: what, Address: e.Bind, Err: err}
	}
	at := e.Advertise
	if at == "" {
		at = ln.Addr().String()
	}
	return ln, withPort(at, ln.Addr()), nil
}

// withPort has an address with port 0 say the port that was bound.
func withPort(address string, bound net.Addr) string {
	host, port, err := net.SplitHostPort(address)
	if _, own, _ := net.SplitHostPort(bound.String()); err == nil && port == "0" { // a bound address has a port
		return net.JoinHostPort(host, own)
	}
	return address
}

// Advertised is the address at which others reach a port.
func Advertised(e settings.Endpoint, bound net.Addr) string {
	if e.Advertise != "" {
		return withPort(e.Advertise, bound)
	}
	return bound.String()
}
