package statebounds

import (
	"slices"
	"testing"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/plan"
)

// countingCatalog counts how often the planner asks for a table.
type countingCatalog struct {
	catalog
	calls int
}

func (c *countingCatalog) Relation(name ast.Name, hints []ast.Hint) (*plan.Relation, error) {
	c.calls++
	return c.catalog.Relation(name, hints)
}

func TestAStatementSetIsPlannedInLinearTime(t *testing.T) {
	calls := func(n int) int {
		c, insert := &countingCatalog{}, parse(t, "INSERT INTO target SELECT id, s FROM a").(*ast.Insert)
		if err := plan.NewJob(c, plan.Settings{}).InsertAll(slices.Repeat([]*ast.Insert{insert}, n)); err != nil {
			t.Fatal(err)
		}
		return c.calls
	}
	if few, many := calls(10), calls(100); many > 12*few {
		t.Errorf("10 statements ask for %d tables, and 100 for %d", few, many)
	}
}
