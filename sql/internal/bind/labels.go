package bind

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/contract"
)

// noteLabels records the enums of a table whose source has just been asked for them.
func (c *typeCheck) noteLabels(table *contract.Relation, known map[string]*contract.SourceType) {
	if _, isSource := table.Connector.(contract.Inspector); !isSource {
		return
	}
	for _, t := range known {
		if t != nil && t.Labels != nil {
			c.currentEnums = append(c.currentEnums, t)
		}
	}
}

// checkLabels refuses a constant among some operands that is no label of t, if t is an enum of PostgreSQL. A materialized table has the
// labels from the time of its CREATE, and its rows may have later ones. So for its columns, the source is asked about an unknown label.
func (c *typeCheck) checkLabels(t *contract.SourceType, operands ...ast.Expr) {
	if t == nil || t.Labels == nil || t.Collation != "" || !c.dialect.postgres {
		return
	}
	isCurrent := slices.ContainsFunc(c.currentEnums, func(now *contract.SourceType) bool { return comparesAlike(now, t) })
	for _, operand := range operands {
		label, isString := stringConstant(operand)
		if !isString || slices.Contains(t.Labels, label) || c.refusal != nil {
			continue
		}
		lacks, known := isCurrent, isCurrent
		if !isCurrent && c.lacksLabel != nil {
			lacks, known = c.lacksLabel(t, label)
		}
		if lacks {
			c.refusal = at(operand, "invalid input value for enum %s: %q", t.Name, label)
		} else if !known && c.warn != nil {
			c.warn(fmt.Sprintf("%q was no label of the enum %s when the materialized table was created", label, t.Name))
		}
	}
}
