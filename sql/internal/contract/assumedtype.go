package contract

import "slices"

// AssumedType is how the values of a text column were compared in their database when a query was planned. A migration can change that
// without changing the column's SQL type or any of its values.
type AssumedType struct {
	Column    string    `json:"column"`
	Class     TypeClass `json:"class,omitempty"`
	Collation string    `json:"collation,omitempty"`
	Labels    []string  `json:"labels,omitempty"`
}

// Assumed returns the AssumedType of a column. t is nil for plain text.
func (t *SourceType) Assumed(column string) AssumedType {
	if t == nil || t.Class == TextClass {
		return AssumedType{Column: column}
	}
	return AssumedType{column, t.Class, t.Collation, t.Labels}
}

// Equal reports whether all fields are equal.
func (a AssumedType) Equal(b AssumedType) bool {
	return a.Column == b.Column && a.Class == b.Class && a.Collation == b.Collation && slices.Equal(a.Labels, b.Labels)
}

// Holds reports whether a column that now has the type t still compares its values as assumed. An enum may gain or lose labels if the
// others keep their order, because a query fails when it has to order a label that it does not know.
func (a AssumedType) Holds(t *SourceType) bool {
	now := t.Assumed(a.Column)
	sameKind := (len(a.Labels) == 0) == (len(now.Labels) == 0) // the class does not tell MySQL's enums from its text
	a.Labels, now.Labels = commonLabels(a.Labels, now.Labels), commonLabels(now.Labels, a.Labels)
	return sameKind && a.Equal(now)
}

func commonLabels(labels, others []string) []string {
	return slices.DeleteFunc(slices.Clone(labels), func(label string) bool { return !slices.Contains(others, label) })
}
