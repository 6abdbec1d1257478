package physical

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
)

// This file tells whether two queries of a materialized table have the same groups: see aggregation.Revisable.

// basisOf returns a digest of what an aggregation and all upstream of it compute, and one of each aggregate. The order of the
// aggregates does not count, since a new HAVING changes it.
func basisOf(group *logical.Node) (basis string, aggregates []string) {
	op, in := logical.OpOf[logical.GroupOp](group), group.Inputs[0].SkipAliases()
	columns := columnMeanings(in)
	for _, a := range op.Aggregates {
		aggregates = append(aggregates, digest(a.Name, a.Type, meaning(columns, a.Args...), meaning(columns, a.Filter)))
	}
	basis = digest(meaning(columns, op.Keys...), slices.Sorted(slices.Values(aggregates)))
	for onlyProjects(in) {
		in = in.Inputs[0].SkipAliases()
	}
	for _, n := range logical.InputsFirst(in) {
		basis = digest(basis, n.Kind, n.Text, n.Digest, n.Mapping, n.PartitionKeys, n.Types(), logical.Origins(n, logical.UpTo(len(n.Columns))))
		for _, c := range n.Calls {
			basis = digest(basis, c.Text, c.Spec.Args, c.Spec.Filter, c.Lag, c.LagRequired)
		}
		if over := logical.OpOf[logical.OverOp](n); over != nil {
			basis = digest(basis, over.By)
		}
		for _, x := range n.Expressions {
			basis = digest(basis, x.String(), expr.Columns(x))
		}
	}
	return basis, aggregates
}

// meaning is a digest of some columnMeanings. A negative index stands for no column.
func meaning(all []string, columns ...int) string {
	var picked []string
	for _, c := range columns {
		if c >= 0 {
			picked = append(picked, all[c])
		}
	}
	return digest(picked)
}

// columnMeanings has a digest of how each column of n is computed from the first node upstream that is no projection.
func columnMeanings(n *logical.Node) (all []string) {
	if !onlyProjects(n) {
		for c := range n.Columns {
			all = append(all, strconv.Itoa(c))
		}
		return all
	}
	in := columnMeanings(n.Inputs[0].SkipAliases())
	for _, x := range n.Projection() {
		if c, copied := x.(*expr.Column); copied {
			all = append(all, in[c.Index])
			continue
		}
		text := digest(x.String(), x.Type())
		for _, c := range expr.Columns(x) {
			text = digest(text, in[c])
		}
		all = append(all, text)
	}
	return all
}

func onlyProjects(n *logical.Node) bool { return n.IsCalc() && n.IsProjection() }

func digest(parts ...any) string {
	sum := sha256.Sum256(fmt.Appendln(nil, parts...))
	return hex.EncodeToString(sum[:16])
}
