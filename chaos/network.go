package chaos

import (
	"context"
	"errors"
	"fmt"

	"github.com/weirstream/weir/internal/portblock"
)

// Network is what is between the nodes. Nodes have numbers from 0.
type Network interface {
	// Name and Notes tell people what it is and cannot do.
	Name() string
	Notes() []string
	// Command is argv as it is started for a node.
	Command(node int, argv []string) []string
	// Settings are those that a node must be started with, as key=value.
	Settings(node int) []string
	// Gossip is where others reach a node's gossip, HTTP where this process reaches its HTTP: host:port.
	Gossip(node int) string
	HTTP(node int) string
	// Started is told of each process of a node.
	Started(node, pid int)
	// Cut loses all that from sends to to, or no longer.
	Cut(from, to int, on bool) error
	// Slow slows down all that a node sends and gets, or no longer.
	Slow(node int, on bool) error
	// Lossy loses part of what a node sends, until ctx ends.
	Lossy(ctx context.Context, node int) error
	// CanCut and CanSlow say what it can do.
	CanCut() bool
	CanSlow() bool
	// Close mends all and takes away what was made.
	Close() error
}

// Names of networks for Options.
const (
	NetAuto  = "auto"
	NetNetns = "netns"
	NetProxy = "proxy"
	NetPlain = "plain"
)

// newNetwork makes a network for so many nodes: with auto, namespaces where that is allowed, else a proxy.
func newNetwork(ctx context.Context, kind string, nodes int) (Network, error) {
	switch kind {
	case NetPlain:
		return newPlain(nodes)
	case NetProxy:
		return newProxy(nodes)
	case NetNetns:
		return newNetns(ctx, nodes)
	case NetAuto, "":
		n, err := newNetns(ctx, nodes)
		if err == nil {
			return n, nil
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		p, perr := newProxy(nodes)
		if perr != nil {
			return nil, errors.Join(err, perr)
		}
		p.notes = append(p.notes, "no network namespaces: "+err.Error())
		return p, nil
	}
	return nil, fmt.Errorf("network %q: it is one of %s, %s, %s, %s", kind, NetAuto, NetNetns, NetProxy, NetPlain)
}

// ports of a node that listens on loopback beside others.
type ports struct{ gossip, control, raft, data, http int }

// plain is loopback without faults.
type plain struct {
	nodes  []ports
	blocks []portblock.Block
}

func newPlain(nodes int) (*plain, error) {
	p := &plain{}
	for range nodes {
		b, err := portblock.Reserve()
		if err != nil {
			return nil, errors.Join(err, p.Close())
		}
		p.blocks = append(p.blocks, b)
		p.nodes = append(p.nodes, ports{b.First, b.First + 1, b.First + 2, b.First + 3, b.First + 4})
	}
	return p, nil
}

func (p *plain) Name() string                          { return "loopback, without faults" }
func (p *plain) Notes() []string                       { return nil }
func (p *plain) Command(_ int, argv []string) []string { return argv }
func (p *plain) Settings(node int) []string            { return p.nodes[node].settings() }
func (p *plain) Gossip(node int) string                { return local(p.nodes[node].gossip) }
func (p *plain) HTTP(node int) string                  { return local(p.nodes[node].http) }
func (p *plain) Started(int, int)                      {}
func (p *plain) Cut(int, int, bool) error              { return errNoFaults }
func (p *plain) Slow(int, bool) error                  { return errNoFaults }
func (p *plain) Lossy(context.Context, int) error      { return errNoFaults }
func (p *plain) CanCut() bool                          { return false }
func (p *plain) CanSlow() bool                         { return false }

func (p *plain) Close() error {
	for _, b := range p.blocks {
		b.Release()
	}
	return nil
}

var errNoFaults = errors.New("this network has no faults")

func local(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }

func (ps ports) settings() []string {
	return []string{
		fmt.Sprintf("weir.gossip.port=%d", ps.gossip), fmt.Sprintf("weir.control.port=%d", ps.control),
		fmt.Sprintf("weir.raft.port=%d", ps.raft), fmt.Sprintf("taskmanager.data.port=%d", ps.data), fmt.Sprintf("rest.port=%d", ps.http),
	}
}
