package physical

import (
	"slices"

	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/sql/internal/logical"
)

// naming assigns the UIDs of a job. A node's UID is a hash of its logical.Node.Identity, which says what its state is
// about, so a changed query finds the state of its unchanged parts. Stateful nodes of equal identity get a suffix, which
// derives from their sinks and the plan upstream.
type naming struct {
	*Plan
	sinksOf    map[*logical.Node][]string // the names of the sinks that each node feeds
	identities map[string]int             // the number of nodes with each identity
}

func newNaming(p *Plan) *naming {
	g := &naming{Plan: p, sinksOf: map[*logical.Node][]string{}, identities: map[string]int{}}
	for _, s := range p.sinks {
		for _, n := range logical.InputsFirst(s) {
			n = p.replaced(n)
			if _, known := g.sinksOf[n]; !known {
				g.identities[g.identity(n)]++
			}
			if !slices.Contains(g.sinksOf[n], s.Text) {
				g.sinksOf[n] = append(g.sinksOf[n], s.Text)
			}
		}
	}
	return g
}

// identity returns logical.Node.Identity of n, for the operator that was chosen.
func (p *Plan) identity(n *logical.Node) string { return n.Identity(p.of(n).batch) }

// identity adds to that of the plan which snapshots the state of n has seen.
func (g *naming) identity(n *logical.Node) string { return g.Plan.identity(n) + g.sharedIdentity(n) }

// uid returns the UID of n.
func (g *naming) uid(n *logical.Node) string {
	if op := logical.OpOf[logical.SinkOp](n); op != nil && op.Stored {
		return matview.StoreUID(n.Text)
	}
	identity := g.identity(n)
	uid := n.UID(identity)
	if n.HasState() && g.identities[identity] > 1 {
		uid += n.UIDSuffix(g.sinksOf[n])
	}
	return uid
}

// format returns the description of the state of n that savepoints keep.
func (g *naming) format(n *logical.Node) string { return n.StateFormat(g.sinksOf[n]) }
