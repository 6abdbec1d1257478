package network

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"
)

// Network has TCP and UDP, with addresses of the form host:port. Errors and addresses have the types of package net. Any
// goroutine may use it.
type Network interface {
	// Listen opens a TCP port; port 0 takes a free one.
	Listen(address string) (net.Listener, error)
	// ListenPacket opens a UDP port.
	ListenPacket(address string) (net.PacketConn, error)
	// Dial connects to a TCP port. ctx bounds only the connecting.
	Dial(ctx context.Context, address string) (net.Conn, error)
}

// OrSystem returns n, or System if n is nil.
func OrSystem(n Network) Network {
	if n == nil {
		return System{}
	}
	return n
}

// ForHTTP is an http.Transport's DialContext that uses n, or System if n is nil.
func ForHTTP(n Network, timeout time.Duration) func(ctx context.Context, protocol, address string) (net.Conn, error) {
	return func(ctx context.Context, _, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return OrSystem(n).Dial(ctx, address)
	}
}

// System is the network of the operating system. It returns the sockets of package net without a wrapper, so vectored
// writes keep working.
type System struct{}

// Listen implements Network.
func (System) Listen(address string) (net.Listener, error) { return net.Listen("tcp", address) }

// Dial implements Network.
func (System) Dial(ctx context.Context, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// packetBuffer, in bytes, holds the burst of gossip that arrives while a process is paused.
const packetBuffer = 2 << 20

// ListenPacket implements Network. The receive buffer is as large as the system allows, up to packetBuffer.
func (System) ListenPacket(address string) (net.PacketConn, error) {
	c, err := net.ListenPacket("udp", address)
	if err != nil {
		return nil, err
	}
	for size := packetBuffer; size > 0; size /= 2 {
		if err = c.(*net.UDPConn).SetReadBuffer(size); err == nil {
			return c, nil
		}
	}
	return nil, errors.Join(fmt.Errorf("cannot set the receive buffer of UDP port %s: %w", address, err), c.Close())
}
