package physical

import (
	"slices"

	"github.com/weirstream/weir/sql/internal/joinedit"
	"github.com/weirstream/weir/sql/internal/logical"
)

// storedInputs is jobgraph.Node.StoredInputs: what the next version of the job must know about the state of n, beyond its UID.
func (b *builder) storedInputs(n *logical.Node) string {
	if !n.HasKeyedState() {
		return ""
	}
	var l joinedit.Layout
	if b.allowsEdits(n) {
		l = b.of(n).chain.layout()
	}
	l.Origins = originsOf(n)
	if l.Inputs == nil && len(l.Origins.Columns)+len(l.Origins.Branches) == 0 {
		return ""
	}
	return joinedit.Text(l)
}

func originsOf(n *logical.Node) joinedit.Origins {
	o := joinedit.Origins{Columns: map[string][]string{}, Branches: map[string][]string{}}
	add := func(to map[string][]string, key string, f logical.Field) {
		if !slices.Contains(to[key], f.Origin()) {
			to[key] = append(to[key], f.Origin())
		}
	}
	for _, in := range n.Inputs {
		o.Updating = o.Updating || in.Updating
		for _, c := range in.Columns {
			if n.StoresRows() {
				add(o.Columns, c.StoredName(), c)
			}
		}
	}
	for _, union := range logical.InputsFirst(n) {
		if union.Kind != logical.KindUnion {
			continue
		}
		for _, branch := range union.Inputs[1:] {
			for i, c := range union.Columns {
				add(o.Branches, c.Origin(), branch.Columns[i])
			}
		}
	}
	return o
}
