package contract

import (
	"context"
	"regexp"
)

// SourceType is the type that a column has in its database, if the engine carries its values as text although they are not compared
// as text there. The planner refuses what could have another result than in that database.
type SourceType struct {
	// Name is the database's own, for messages.
	Name  string    `json:"name"`
	Class TypeClass `json:"class"`
	// Declared says that a user has declared the column as a string. Flink's dialect then treats it as one.
	Declared bool `json:"declared,omitempty"`
	// Native says that PostgreSQL's dialect has the type, and that the column is of it.
	Native bool `json:"native,omitempty"`
	// Varchar says that ordinary text is a varchar of PostgreSQL, whose trailing blanks do not count beside a char(n).
	Varchar bool `json:"varchar,omitempty"`

	// Collation and Uncased are the arguments of collation.Find, if the planner can compare the values as their database does.
	Collation string `json:"collation,omitempty"`
	Uncased   string `json:"uncased,omitempty"`
	// Labels are those of an enum, in their order. With a Collation, as in MySQL, only ORDER BY has that order.
	Labels []string `json:"labels,omitempty"`
	// Locale names a column and its collation, if that has another order than the bytes or the Collation. Sorting causes a warning.
	Locale string `json:"locale,omitempty"`
}

// TypeClass says what the text of a SourceType is good for. An unknown class counts as OpaqueClass.
type TypeClass string

// The classes. Values of all of them can be selected, counted and tested for NULL.
const (
	// TextClass is ordinary text with a Locale, or a Varchar. It has no restrictions.
	TextClass TypeClass = "text"
	// UUIDClass is compared and sorted like its text, but a constant has several spellings.
	UUIDClass TypeClass = "uuid"
	// EnumClass is equal if its text is, and has another order.
	EnumClass TypeClass = "enum"
	// CanonicalClass is like EnumClass, but a constant has several spellings, and functions have other meanings.
	CanonicalClass TypeClass = "canonical"
	// JSONClass can be read by the functions of JSON.
	JSONClass TypeClass = "json"
	// PaddedClass is PostgreSQL's char(n).
	PaddedClass TypeClass = "padded"
	// OpaqueClass has equal values with different texts.
	OpaqueClass TypeClass = "opaque"
)

// Restricts reports whether the type matters to a query in PostgreSQL's dialect, or else in Flink's. A nil type is that of any other
// column, here and below.
func (t *SourceType) Restricts(postgres bool) bool {
	return !t.IsText() && (postgres && !t.Native || !postgres && !t.Declared)
}

// IsText reports whether the values are ordinary text, if they are strings at all.
func (t *SourceType) IsText() bool { return t == nil || t.Class == TextClass }

// IsVarchar returns Varchar.
func (t *SourceType) IsVarchar() bool { return t != nil && t.Varchar }

// AsVarchar returns t with another Varchar, if it is ordinary text.
func (t *SourceType) AsVarchar(varchar bool) *SourceType {
	switch {
	case !t.IsText() || t.IsVarchar() == varchar:
		return t
	case t == nil:
		return &SourceType{Name: "varchar", Class: TextClass, Varchar: true}
	case t.Locale == "" && !varchar:
		return nil
	}
	other := *t
	other.Varchar = varchar
	return &other
}

// Groups reports whether values are equal exactly if their texts are.
func (t *SourceType) Groups() bool {
	return t.Sorts() || t.Class == EnumClass || t.Class == CanonicalClass
}

// Sorts reports whether values have the order of their texts.
func (t *SourceType) Sorts() bool { return t.IsText() || t.Class == UUIDClass }

// printedUUID also matches the empty array, since an array has the SourceType of its elements.
var printedUUID = regexp.MustCompile(`^([0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|\{\})$`)

// Matches reports whether a value equals a constant exactly if its text does.
func (t *SourceType) Matches(constant string) bool {
	return t.IsText() || t.Class == EnumClass || t.Class == UUIDClass && printedUUID.MatchString(constant)
}

// Inspector is a Connector that can ask its database about the table. An error of its methods says that it has no answer.
type Inspector interface {
	// SourceTypes has an entry for each column that needs one, by its name.
	SourceTypes(ctx context.Context) (map[string]*SourceType, error)
	// Problems returns why a job could not read some columns, or all if that list is nil. It also returns each SourceWarning.
	Problems(ctx context.Context, columns []string) (problems []error, _ error)
}

// EnumFinder is an Inspector whose database has named enums.
type EnumFinder interface {
	// Enums returns those of a name, in all schemas.
	Enums(ctx context.Context, name string) ([]*SourceType, error)
}

// SourceWarning says how the rows that a job reads may differ from those of the table.
type SourceWarning string

func (w SourceWarning) Error() string { return string(w) }
