package jdbc

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/dbtypes"
	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/types"
)

// This file finds the least that must change in a table for the columns of a step. Whatever the source has not changed stays as it is:
// the types, defaults and constraints that a user has chosen, and the columns that others have added.

var (
	displayWidth = regexp.MustCompile(`^((?:tiny|small|big)?int)\(\d+\)`)
	spellings    = strings.NewReplacer(" without time zone", "", "timestamp with time zone", "timestamptz")
)

// spelled normalizes a type, so that the server's spelling and that of typeOf can be compared. For example, "INT(11)"
// becomes "int".
func (s *store) spelled(declared string) string {
	declared, _, _ = strings.Cut(strings.ToLower(declared), " character set")
	if s.db.IsMySQL() && (declared == "boolean" || declared == "tinyint(1)") {
		return "boolean"
	}
	return spellings.Replace(displayWidth.ReplaceAllString(declared, "$1"))
}

// bounds returns the SQL type whose values a column of the declared type can hold. It reports false for a type that may
// take the text of any value, such as text, uuid or a numeric without a precision. Only the server can tell what fits
// there.
func (s *store) bounds(declared string) (types.Type, bool) {
	if element, isArray := strings.CutSuffix(declared, "[]"); isArray {
		t, bounded := s.bounds(element)
		return types.Type{Kind: types.Array, Elem: &t}, bounded
	}
	mapper := dbtypes.Mapper{Booleans: true}
	t := mapper.Postgres(declared)
	if s.db.IsMySQL() {
		t = mapper.MySQL(declared)
	}
	if t.IsTimestamp() || t.Kind == types.Time { // CheckRounding finds the values that have too many digits
		t.Precision = maxFractionDigits
	}
	return t, !t.IsText() && !t.IsBytes() && declared != "numeric"
}

// retypes reports whether a column, which has the type declared, must be altered to the type of the step's field at. It
// must if the source's type has changed, unless a user has chosen a type that may hold the new values too.
//
// For example, the source changes a column from SMALLINT to INT. The target's column is altered if it is still
// SMALLINT, and stays as it is if a user has made it BIGINT.
func (s *store) retypes(step *journal.Step, at int, declared string) bool {
	field, want, was := step.Fields[at], s.spelled(s.typeOf(&step.Shape, at)), step.Before()
	if s.spelled(declared) == want {
		return false
	}
	if old := was.IndexOf(step.OldName(field.Name)); old >= 0 {
		switch s.spelled(s.typeOf(was, old)) {
		case want:
			return false
		case s.spelled(declared):
			return true
		}
	}
	t, bounded := s.bounds(declared)
	if s.db.IsMySQL() && t.IsTimestamp() && field.Type.IsTimestamp() { // it stores both kinds alike
		t.Kind = field.Type.Kind
	}
	return bounded && !journal.Holds(t, field.Type)
}

var columnCharset = regexp.MustCompile(`(?i)^(?: CHARACTER SET \w+)?(?: COLLATE \w+)?`)

// definitionOf returns the type and the attributes of a column of MySQL.
func (s *store) definitionOf(ctx context.Context, table replica.Name, column string) (string, error) {
	var shown, definition string
	if err := s.tx.QueryRowContext(ctx, "SHOW CREATE TABLE "+s.quoted(table)).Scan(&shown, &definition); err != nil {
		return "", err
	}
	_, line, _ := strings.Cut(definition, "\n  "+s.db.Names(column)+" ")
	line, _, _ = strings.Cut(line, "\n")
	return strings.TrimSuffix(line, ","), nil
}

// modification returns the clause of MySQL that gives a column another type. It repeats the column's other attributes, such as its
// default, which would be lost otherwise.
func (s *store) modification(ctx context.Context, table replica.Name, c database.ColumnInfo, name, to string) (string, error) {
	line, err := s.definitionOf(ctx, table, c.Name)
	if err != nil {
		return "", err
	}
	if len(line) < len(c.Type) || !strings.EqualFold(line[:len(c.Type)], c.Type) {
		return "", journal.Refusef("cannot find the definition of column %s; give it the type %s", c.Name, to)
	}
	attributes := columnCharset.ReplaceAllString(line[len(c.Type):], "")
	if c.KeyPosition > 0 { // the server adds it again if the column stays in the key
		attributes = strings.TrimPrefix(attributes, " NOT NULL")
	}
	return "MODIFY COLUMN " + s.db.Names(name) + " " + to + attributes, nil
}

// reshaping is how a table gets the columns and the key of a CreateCopy or a Swap.
type reshaping struct {
	statements []string
	// voided has the columns that get a type to which their values cannot safely be converted. PostgreSQL sets them to
	// NULL until the copy's values arrive, and in MySQL the copy replaces the table. rekeyed says that the key gets other
	// columns, or that one of its columns is voided. The old rows then cannot be matched with the new ones by key.
	voided  []database.ColumnInfo
	rekeyed bool
}

// reshaping returns the DDL that gives step.Table, whose present columns are have, the columns and the key of the step.
// It does not run the DDL. Columns are renamed first, and most other changes share one ALTER TABLE. Once the statements
// have run, another call finds nothing to change, so a step can be repeated.
func (s *store) reshaping(ctx context.Context, step *journal.Step, have []database.ColumnInfo) (r reshaping, err error) {
	if !step.Reshaped {
		return r, nil
	}
	table, err := s.relationOf(ctx, s.tx, step.Table)
	if err != nil {
		return r, err
	}
	alter, stored := "ALTER TABLE "+table.quoted+" ", have
	have = slices.Clone(have)
	for _, old := range slices.Sorted(maps.Keys(step.Renamed)) {
		if at, name := indexOf(have, old), step.Renamed[old]; at >= 0 && indexOf(have, name) < 0 {
			have[at].Name, r.statements = name, append(r.statements, alter+"RENAME COLUMN "+s.db.Names(old)+" TO "+s.db.Names(name))
		}
	}
	var changes []string
	key := step.KeyNames()
	newKey := !slices.Equal(slices.Sorted(slices.Values(keyOf(have))), slices.Sorted(slices.Values(key)))
	if newKey && keyOf(have) != nil {
		drop, err := s.dropKey(ctx, step.Table)
		if err != nil {
			return r, err
		}
		r.statements, changes = append(r.statements, drop.before...), drop.clauses
	}
	for i, f := range step.Fields {
		at, to := indexOf(have, f.Name), s.typeOf(&step.Shape, i)
		if at < 0 {
			changes = append(changes, "ADD COLUMN "+s.db.Names(f.Name)+" "+to)
			continue
		}
		c := have[at]
		retypes, leavesKey := s.retypes(step, i, c.Type), c.KeyPosition > 0 && !slices.Contains(key, c.Name)
		if !retypes {
			to = c.Type
		}
		t, bounded := s.bounds(c.Type)
		voids := retypes && (!bounded || !journal.Holds(f.Type, t))
		if voids {
			r.voided, r.rekeyed = append(r.voided, c), r.rekeyed || c.KeyPosition > 0
		}
		if s.db.IsMySQL() && (retypes || leavesKey) {
			change, err := s.modification(ctx, step.Table, stored[at], c.Name, to)
			if err != nil {
				return r, err
			}
			changes = append(changes, change)
		} else if retypes {
			changes = append(changes, "ALTER COLUMN "+s.db.Names(c.Name)+" TYPE "+to+map[bool]string{true: " USING NULL"}[voids])
		}
		if leavesKey && !s.db.IsMySQL() {
			changes = append(changes, "ALTER COLUMN "+s.db.Names(c.Name)+" DROP NOT NULL")
		}
	}
	for _, name := range step.Dropped() {
		switch {
		case indexOf(have, name) < 0:
		case table.child != "":
			r.statements = append(r.statements, "ALTER TABLE "+table.only()+" DROP COLUMN "+s.db.Names(name))
		default:
			changes = append(changes, "DROP COLUMN "+s.db.Names(name))
		}
	}
	if newKey && len(key) > 0 {
		changes = append(changes, "ADD PRIMARY KEY ("+s.db.Names(key...)+")")
	}
	if changes != nil {
		r.statements = append(r.statements, alter+strings.Join(changes, ", "))
	}
	r.rekeyed = r.rekeyed || newKey
	if r.voided != nil {
		return r, table.checkVoidable(r.voided[0].Name)
	}
	return r, nil
}

// keyRemoval drops a primary key: by statements of their own, or by clauses of the ALTER TABLE that follows.
type keyRemoval struct{ before, clauses []string }

func (s *store) dropKey(ctx context.Context, table replica.Name) (keyRemoval, error) {
	if s.db.IsMySQL() { // sql_require_primary_key refuses a statement that leaves none
		return keyRemoval{clauses: []string{"DROP PRIMARY KEY"}}, nil
	}
	var name string
	err := s.queryValue(ctx, &name, "SELECT conname FROM pg_constraint WHERE conrelid = $1::text::regclass AND contype = 'p'", s.quoted(table))
	return keyRemoval{before: []string{fmt.Sprintf("ALTER TABLE %s DROP CONSTRAINT %s", s.quoted(table), s.db.Names(name))}}, err
}
