package capture

import "testing"

func TestTablePatternsHaveJavaSyntax(t *testing.T) {
	m, err := CompilePattern(TablePattern{Schema: `\p{Alpha}+`, Table: `(?!tmp)[[a-z]_]+[\d&&[^0]]`})
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{"Orders_1": true, "orders_0": false, "tmp_1": false, "orders_12": false} {
		if got := m.matches(QualifiedName{"shop", name}); got != want || m.Err() != nil {
			t.Errorf("%s: got %v, %v", name, got, m.Err())
		}
	}
}
