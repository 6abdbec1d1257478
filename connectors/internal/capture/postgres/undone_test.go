package postgres

import (
	"strings"
	"testing"
)

func TestOnlyANameThatMayHaveMovedIsDoubted(t *testing.T) {
	// In the catalog, * marks a column that was recently altered, and - stands for one that was recently dropped.
	for _, c := range []struct {
		name, catalog, logged string
		doubted               bool
	}{
		{"no DDL", "k v", "k v", false},
		{"a longer type", "k v*", "k v", false},
		{"also a renamed and an added column", "key* v* w*", "k v", false},
		{"also a later column dropped", "k v* -", "k v w", false},
		{"only an earlier column dropped", "k - v", "k a v", false},
		{"rows after both", "k - v*", "k v", false},
		{"rows before the column", "k v*", "k", false},
		{"lent to a new column", "k v* -", "k old v", true},
		{"exchanged", "k w* v*", "k v w", true},
		{"lent to an earlier column", "k - v*", "k v old", true},
		{"and the list restored", "k - v* old*", "k v old", true},
	} {
		var attributes []pgAttribute
		var v int
		for i, text := range strings.Fields(c.catalog) {
			name, altered := strings.CutSuffix(text, "*")
			attributes = append(attributes, pgAttribute{name: name, dropped: name == "-", recent: altered || name == "-"})
			if name == "v" {
				v = i
			}
		}
		if got := mayBeAnother(attributes, v, strings.Fields(c.logged)); got != c.doubted {
			t.Errorf("%s: doubted is %v", c.name, got)
		}
	}
}
