package joinedit

import (
	"encoding/json"
	"errors"
	"slices"

	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

// Layout describes what an operator stores. Only a multi-way join has Joins and Inputs.
type Layout struct {
	// Joins is a digest. It is equal for two operators that join the same inputs on the same keys and conditions in the
	// same way, even if they store other columns.
	Joins  string  `json:"joins"`
	Inputs []Input `json:"inputs"`

	Origins Origins `json:"origins,omitzero"`
}

// Input is one input of a join. Its last five fields are those of opspec.MultiJoinInput.
type Input struct {
	// Tables names the tables upstream, and Rows is a digest of the operators that select their rows.
	Tables     string   `json:"tables"`
	Rows       string   `json:"rows"`
	Columns    []Column `json:"columns"`
	Parent     int      `json:"parent"`
	Keys       []int    `json:"keys"`
	ParentKeys []int    `json:"parentKeys"`
	Outer      bool     `json:"outer"`
	Unique     bool     `json:"unique"`
}

// Column is a stored column.
type Column struct {
	// Origin is its expression and its type, and Form the result of FormOf.
	Origin  string `json:"origin"`
	Form    string `json:"form"`
	NotNull bool   `json:"notNull"`
}

// FormOf names the way in which the values of a type are stored.
func FormOf(t types.Type) string {
	return map[types.Physical]string{types.Ints: "integer", types.Floats: "float", types.Texts: "string"}[t.Physical()]
}

// kindOfForm has some type for each result of FormOf.
var kindOfForm = map[string]types.Kind{"integer": types.BigInt, "float": types.Double, "string": types.Varchar}

// Edit is the stored form of an opspec.Predecessor.
type Edit struct {
	UID     string        `json:"uid"`
	Inputs  []Input       `json:"inputs"`
	Heirs   []opspec.Heir `json:"heirs"`
	Replays bool          `json:"replays"`
}

// Text returns the JSON of a value.
func Text[T Layout | Edit](v T) string {
	text, _ := json.Marshal(v) // cannot fail: v has only strings, integers and flags
	return string(text)
}

// ParseLayout returns a Layout without inputs unless text is a valid one.
func ParseLayout(text string) (l Layout) {
	if json.Unmarshal([]byte(text), &l) != nil || !isTree(l.Inputs) {
		return Layout{}
	}
	return l
}

// ColumnsIn returns, for each column of in, the position of the column of other that has the same Origin, or -1.
func (in Input) ColumnsIn(other Input) (columns []int) {
	for _, c := range in.Columns {
		columns = append(columns, slices.IndexFunc(other.Columns, func(o Column) bool { return o.Origin == c.Origin }))
	}
	return columns
}

// Required returns the origins of those nullable columns of an input that must not be NULL for a row to be stored. They
// are its keys in the join with its parent, and in its inner joins with its children. A row with NULL there has no
// result, so an edited join that would need the row cannot get it from this one.
func (l Layout) Required(input int) (origins []string) {
	var keys []int
	for i, in := range l.Inputs {
		if i == input && in.Parent != opspec.NoParent {
			keys = append(keys, in.Keys...)
		} else if in.Parent == input && !in.Outer {
			keys = append(keys, in.ParentKeys...)
		}
	}
	for k, c := range l.Inputs[input].Columns {
		if !c.NotNull && slices.Contains(keys, k) {
			origins = append(origins, c.Origin)
		}
	}
	return origins
}

func areIn[T any](all []T, positions ...int) bool {
	return !slices.ContainsFunc(positions, func(i int) bool { return i < 0 || i >= len(all) })
}

// isTree reports whether the parents of each input lead to a root, without a cycle, and all keys are valid column
// positions.
func isTree(inputs []Input) bool {
	for _, in := range inputs {
		if !areIn(in.Columns, in.Keys...) {
			return false
		}
		for depth := 0; in.Parent != opspec.NoParent; depth++ {
			if depth == len(inputs) || !areIn(inputs, in.Parent) || !areIn(inputs[in.Parent].Columns, in.ParentKeys...) {
				return false
			}
			in = inputs[in.Parent]
		}
	}
	return true
}

var errOtherJoin = errors.New("the parameter steps does not fit this join: upgrade the job with weir sql --upgrade")

// Predecessor parses the Text of an Edit for the join with the layout l. A user can set that text as a parameter of the
// job, so it checks that all inputs and columns exist, and that each inherited column is stored in the same form.
func (l Layout) Predecessor(text string) (p opspec.Predecessor, _ error) {
	var e Edit
	if json.Unmarshal([]byte(text), &e) != nil || !isTree(e.Inputs) {
		return p, errOtherJoin
	}
	for _, h := range e.Heirs {
		if !areIn(e.Inputs, h.From) || !areIn(l.Inputs, h.To) {
			return p, errOtherJoin
		}
		stored := e.Inputs[h.From].Columns
		fits := func(k int, c Column) bool { return areIn(stored, k) && stored[k].Form == c.Form }
		if !slices.EqualFunc(h.Columns, l.Inputs[h.To].Columns, fits) {
			return p, errOtherJoin
		}
	}
	p = opspec.Predecessor{UID: e.UID, Heirs: e.Heirs, Replays: e.Replays}
	for _, in := range e.Inputs {
		spec := opspec.MultiJoinInput{Parent: in.Parent, Keys: in.Keys, ParentKeys: in.ParentKeys, Outer: in.Outer, Unique: in.Unique}
		for _, c := range in.Columns {
			spec.Types = append(spec.Types, types.Of(kindOfForm[c.Form]))
		}
		p.Inputs = append(p.Inputs, spec)
	}
	return p, nil
}
