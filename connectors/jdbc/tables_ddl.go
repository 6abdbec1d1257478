package jdbc

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/types"
)

// This file creates and alters the tables of a pipeline. MySQL commits each such statement, so all of them can be repeated.

var (
	postgresKinds = map[types.Kind]string{
		types.Boolean: "boolean", types.TinyInt: "smallint", types.SmallInt: "smallint", types.Int: "integer", types.BigInt: "bigint",
		types.Float: "real", types.Double: "double precision", types.Binary: "bytea", types.Varbinary: "bytea", types.Date: "date",
		types.Time: "time", types.Timestamp: "timestamp", types.TimestampLtz: "timestamptz",
	}
	// MySQL's TIMESTAMP ends in 2038.
	mysqlKinds = map[types.Kind]string{
		types.Boolean: "BOOLEAN", types.TinyInt: "TINYINT", types.SmallInt: "SMALLINT", types.Int: "INT", types.BigInt: "BIGINT",
		types.Float: "FLOAT", types.Double: "DOUBLE", types.Binary: "LONGBLOB", types.Varbinary: "LONGBLOB", types.Date: "DATE",
		types.Time: "TIME(6)", types.Timestamp: "DATETIME(6)", types.TimestampLtz: "DATETIME(6)",
	}
)

// Limits of the servers.
const (
	maxFractionDigits = 6
	postgresNameBytes = 63
	mysqlKeyBytes     = 3072
	mysqlScale        = 30
)

// storesText reports whether the server has no type that keeps the values of t, so that they are stored as journal.Text.
func (s *store) storesText(t types.Type) bool {
	if t.Kind == types.Array {
		return s.db.IsMySQL() || t.Elem.Kind == types.Array || s.storesText(*t.Elem)
	}
	return t.IsTemporal() && t.Precision > maxFractionDigits || s.db.IsMySQL() && t.Scale > mysqlScale
}

func (s *store) postgresType(t types.Type) string {
	switch {
	case s.storesText(t), journal.IsText(t):
		return "text"
	case t.Kind == types.Array:
		return s.postgresType(*t.Elem) + "[]"
	case t.Kind == types.Decimal:
		return fmt.Sprintf("numeric(%d,%d)", t.Precision, t.Scale)
	}
	return postgresKinds[t.Kind]
}

// typeOf returns the type that the sink chooses for a field.
func (s *store) typeOf(shape *journal.Shape, at int) string {
	t, isKey := shape.Fields[at].Type, slices.Contains(shape.Key, at)
	isText := func(t types.Type) bool { return s.storesText(t) || journal.IsText(t) }
	const fixedBytes, characterBytes = 20, 4 // the most that another column of the key takes; UTF-8
	room, sharers := mysqlKeyBytes, 0
	for _, k := range shape.Key {
		if t := shape.Fields[k].Type; isText(t) || t.IsBytes() {
			sharers++
		} else {
			room -= fixedBytes
		}
	}
	switch {
	case !s.db.IsMySQL():
		return cmp.Or(shape.Native[shape.Fields[at].Name], s.postgresType(t))
	case isText(t) && isKey:
		return fmt.Sprintf("VARCHAR(%d) CHARACTER SET utf8mb4 COLLATE %s", room/sharers/characterBytes, s.binary)
	case isText(t):
		return "LONGTEXT CHARACTER SET utf8mb4"
	case t.IsBytes() && isKey:
		return fmt.Sprintf("VARBINARY(%d)", room/sharers)
	case t.Kind == types.Decimal:
		return fmt.Sprintf("DECIMAL(%d,%d)", t.Precision, t.Scale)
	}
	return mysqlKinds[t.Kind]
}

// checkNames refuses the names that PostgreSQL would cut.
func (s *store) checkNames(names ...string) error {
	for _, name := range names {
		if !s.db.IsMySQL() && len(name) > postgresNameBytes {
			return journal.Refusef("the name %s is longer than PostgreSQL's %d bytes; shorten it by a route or a projection", name,
				postgresNameBytes)
		}
	}
	return nil
}

func (s *store) define(ctx context.Context, step *journal.Step) error {
	if err := s.checkNames(append(step.Names(nil), step.Table.Database, step.Table.Table)...); err != nil {
		return err
	}
	if s.db.IsMySQL() && s.binary == "" {
		// The collations without NO PAD take 'a' and 'a ' for one key.
		const text = "SELECT MAX(collation_name) FROM information_schema.collations WHERE collation_name IN ('utf8mb4_nopad_bin', " +
			"'utf8mb4_0900_bin')"
		if err := s.queryValue(ctx, &s.binary, "SELECT COALESCE(("+text+"), 'utf8mb4_bin')"); err != nil {
			return err
		}
	}
	table, err := s.relationOf(ctx, s.tx, step.Table)
	if err != nil {
		return err
	}
	switch step.Action {
	case journal.Create:
		return s.create(ctx, step)
	case journal.CreateCopy:
		return s.createCopy(ctx, step)
	case journal.Truncate: // unlike TRUNCATE, this is part of the transaction, and blocks no reader
		if err := s.checkCascades(ctx, step.Table); err != nil {
			return err
		}
		return s.exec(ctx, "DELETE FROM "+table.only())
	case journal.Drop:
		return s.exec(ctx, "DROP TABLE "+table.quoted)
	case journal.Rename:
		return s.rename(ctx, step.From, step.Table)
	case journal.Swap:
		return s.swap(ctx, step)
	}
	return s.alter(ctx, step, table)
}

// createSchema looks first, because even IF NOT EXISTS needs the privilege to create one.
func (s *store) createSchema(ctx context.Context, name string) error {
	text, one := "SELECT 1 FROM pg_namespace WHERE nspname = $1", 0
	if s.db.IsMySQL() {
		text = "SELECT 1 FROM information_schema.schemata WHERE schema_name = ?"
	}
	if err := s.queryValue(ctx, &one, text, name); err != nil || one == 1 {
		return err
	}
	return s.exec(ctx, "CREATE SCHEMA IF NOT EXISTS "+s.db.Names(name))
}

func (s *store) create(ctx context.Context, step *journal.Step) error {
	var parts []string
	for i, f := range step.Fields {
		parts = append(parts, s.db.Names(f.Name)+" "+s.typeOf(&step.Shape, i))
	}
	if len(step.Key) > 0 {
		parts = append(parts, "PRIMARY KEY ("+s.db.Names(step.KeyNames()...)+")")
	}
	text := "CREATE TABLE " + s.quoted(step.Table) + " (" + strings.Join(parts, ", ") + ")"
	if s.db.IsMySQL() {
		text += " ENGINE = InnoDB"
	}
	if err := s.createSchema(ctx, step.Table.Database); err != nil {
		return err
	}
	return s.exec(ctx, text)
}

func (s *store) rename(ctx context.Context, from, to replica.Name) error {
	if err := s.createSchema(ctx, to.Database); err != nil {
		return err
	}
	if s.db.IsMySQL() {
		return s.exec(ctx, "RENAME TABLE "+s.quoted(from)+" TO "+s.quoted(to))
	}
	if from.Database != to.Database {
		moved := replica.Name{Database: from.Database, Table: "_weir_moved"} // both schemas may have either name
		err := s.exec(ctx, "ALTER TABLE "+s.quoted(from)+" RENAME TO "+s.db.Names(moved.Table),
			"ALTER TABLE "+s.quoted(moved)+" SET SCHEMA "+s.db.Names(to.Database))
		if err != nil {
			return err
		}
		from = replica.Name{Database: to.Database, Table: moved.Table}
	}
	return s.exec(ctx, "ALTER TABLE "+s.quoted(from)+" RENAME TO "+s.db.Names(to.Table))
}

func indexOf(columns []database.ColumnInfo, name string) int {
	return slices.IndexFunc(columns, func(c database.ColumnInfo) bool { return c.Name == name })
}

func (s *store) alter(ctx context.Context, step *journal.Step, table relation) error {
	columns, err := s.columns(ctx, step.Table)
	if err != nil {
		return err
	}
	e, alter := step.Edit, "ALTER TABLE "+s.quoted(step.Table)
	name, exists, at := s.db.Names(e.Field.Name), indexOf(columns, e.Field.Name) >= 0, step.IndexOf(e.Field.Name)
	var stored database.ColumnInfo
	if exists {
		stored = columns[indexOf(columns, e.Field.Name)]
	}
	wasText := strings.HasSuffix(stored.Type, "text")
	switch {
	case e.Change == replica.DropColumn && !exists:
		return nil
	case e.Change == replica.DropColumn:
		return s.exec(ctx, "ALTER TABLE "+table.only()+" DROP COLUMN "+name)
	case e.Change == replica.RenameColumn:
		return s.exec(ctx, alter+" RENAME COLUMN "+s.db.Names(e.OldName)+" TO "+name)
	case e.Change == replica.AlterColumnType && s.storesText(e.Field.Type) && !wasText:
		return journal.Refusef("column %s has the type %s, which the server can only store as text", e.Field.Name, e.Field.Type)
	case journal.ChangesText(e) && s.storesText(e.Field.Type):
		if hasRows, err := s.HasRows(ctx, step.Table); err != nil || !hasRows {
			return err
		}
		return journal.Refusef("column %s has the type %s, and its older values are stored as text with fewer digits", e.Field.Name, e.Field.Type)
	case e.Change == replica.AlterColumnType && !exists:
		return journal.Refusef("it has no column %s", e.Field.Name)
	case e.Change == replica.AlterColumnType && !s.retypes(step, at, stored.Type):
		return nil
	case e.Change == replica.AlterColumnType && s.db.IsMySQL():
		change, err := s.modification(ctx, step.Table, stored, stored.Name, s.typeOf(&step.Shape, at))
		if err != nil {
			return err
		}
		return s.exec(ctx, alter+" "+change)
	case e.Change == replica.AlterColumnType:
		to := s.typeOf(&step.Shape, at)
		if e.Field.Native != "" { // the table is empty, and the server has no cast between such types
			if err := table.checkVoidable(e.Field.Name); err != nil {
				return err
			}
			to += " USING NULL"
		}
		return s.exec(ctx, alter+" ALTER COLUMN "+name+" TYPE "+to)
	case !exists:
		if err := s.exec(ctx, alter+" ADD COLUMN "+name+" "+s.typeOf(&step.Shape, at)); err != nil {
			return err
		}
	}
	return s.withIntervals(ctx, step, func() error { return s.fill(ctx, step, table, stored.Type) })
}

// fill gives an added column its value in the older rows. declared is its type if the table had it before, and otherwise empty.
func (s *store) fill(ctx context.Context, step *journal.Step, table relation, declared string) error {
	initial, err := step.Initial()
	if err != nil || initial == nil {
		return err
	}
	field := &step.Edit.Field.Field
	value, err := s.argument(field, initial)
	if err != nil {
		return err
	}
	name, place := s.db.Names(field.Name), s.place(1, s.typeOf(&step.Shape, step.IndexOf(field.Name)))
	if declared != "" && !step.Copy {
		differs, args := s.exactText(name)+" <> "+s.exactText(place+"::"+declared), []any{value}
		if s.db.IsMySQL() { // JSON equals no string
			differs, args = name+" <> ? AND "+s.exactText(name)+" <> "+s.exactText("?"), []any{value, value}
		}
		err = s.refuseIf(ctx, replica.OverwritesValues(field.Name), "EXISTS (SELECT 1 FROM "+table.only()+" WHERE "+differs+")", args...)
	}
	if err == nil {
		_, err = s.tx.ExecContext(ctx, "UPDATE "+table.only()+" SET "+name+" = "+place, value)
	}
	return err
}
