package jdbc

import (
	"database/sql"
	"slices"
)

// keyCell is one column of the key of a row.
type keyCell struct {
	Column string
	Number *int64 `json:",omitempty"`
	Text   string `json:",omitempty"`
}

func (c keyCell) value() any {
	if c.Number != nil {
		return *c.Number
	}
	return c.Text
}

// orderedTexts are the types of texts for which > agrees with ORDER BY. That is not so for an ENUM of MySQL.
var orderedTexts = []string{"TEXT", "VARCHAR", "CHAR", "BPCHAR", "UUID"}

// keyOf is the key of a row as the driver has read it; nil if reading cannot go on by it.
func keyOf(names []string, types []*sql.ColumnType, cells []any) (key []keyCell) {
	for i, name := range names {
		var text sql.NullString
		if n, ok := cells[i].(int64); ok {
			key = append(key, keyCell{Column: name, Number: &n})
		} else if slices.Contains(orderedTexts, types[i].DatabaseTypeName()) && text.Scan(cells[i]) == nil && text.Valid {
			key = append(key, keyCell{Column: name, Text: text.String})
		} else {
			return nil
		}
	}
	return key
}

// byKey reports whether the part goes on behind a key. A count of rows is wrong once rows before the position are added or deleted.
func (p *part) byKey(names []string) bool {
	return len(names) > 0 && slices.EqualFunc(p.After, names, func(c keyCell, name string) bool { return c.Column == name })
}
