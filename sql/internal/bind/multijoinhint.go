package bind

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/logical"
)

// multiJoinChoices has what each of the two hints asks for.
var multiJoinChoices = map[string]logical.MultiJoinChoice{
	logical.MultiJoinHint: logical.MultiJoinByHint, logical.NoMultiJoinHint: logical.NeverMultiJoin,
}

// multiJoinTables returns the tables that the hints MULTI_JOIN and NO_MULTI_JOIN name. A hint without arguments has the
// empty name, which stands for all tables.
func multiJoinTables(hints []ast.Hint) (all []hintedTable) {
	for _, h := range hints {
		if _, ok := multiJoinChoices[h.Name]; !ok || h.Options != nil {
			continue
		}
		if len(h.Args) == 0 {
			all = append(all, hintedTable{hint: h.Name})
		}
		for _, table := range h.Args {
			all = append(all, hintedTable{hint: h.Name, table: table})
		}
	}
	return all
}

// multiJoinChoice says whether the join of two relations is to be part of a multi-way join. A hint applies to the join that adds
// a table which it names. A named table takes precedence over a hint for all tables, and that over the setting.
func (p *pass) multiJoinChoice(l, r rel) logical.MultiJoinChoice {
	choice, named := p.DefaultMultiJoin(), false
	if p.alive == nil {
		return choice
	}
	for i := range p.alive.multiJoins {
		h := &p.alive.multiJoins[i]
		is := func(r rel) bool {
			return len(r.scope.leaves) == 1 && slices.Equal(r.scope.leaves[0].behind(append(strings.Split(h.table, "."), "")), []string{""})
		}
		if h.table == "" && !named || h.table != "" && (is(r) || is(l)) {
			h.used, named, choice = true, h.table != "", multiJoinChoices[h.hint]
		}
	}
	return choice
}

// noteUnusedMultiJoinHints records those of the current SELECT that no join has taken.
func (p *pass) noteUnusedMultiJoinHints() {
	for _, h := range p.alive.multiJoins {
		switch {
		case h.used:
		case h.table == "":
			p.IgnoreHint(h.hint, "its SELECT has no join that it applies to")
		default:
			p.IgnoreHint(h.String(), "it names no table or view that its SELECT joins")
		}
	}
}
