package clickhouse

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/journal"
)

// This file derives a table with other columns from one that exists. Whatever the source has not changed stays as it is: partitions,
// TTL, settings, indexes, the types and codecs that a user has chosen, and the columns that others have added.

var (
	wrapped = regexp.MustCompile(`^(?:Nullable|LowCardinality)\((.*)\)$`)
	// createHead matches what precedes the columns in a CREATE TABLE that the server prints, and tableComment what ends it.
	createHead   = regexp.MustCompile("^CREATE TABLE (?:`(?:[^`\\\\]|\\\\.)*`|[^` ])+")
	tableComment = regexp.MustCompile(` COMMENT '(?:[^'\\]|\\.)*'$`)
)

// retyped returns the new type for the column of step.Fields[at], or "" if the column keeps its declared type. The type changes only if
// the source's type has changed, and the column still has the type that the sink chose, apart from Nullable and LowCardinality.
func retyped(step *journal.Step, at int, declared string) string {
	was, f := step.Before(), step.Fields[at]
	old, inner := was.IndexOf(step.OldName(f.Name)), declared
	for wrapped.MatchString(inner) {
		inner = wrapped.FindStringSubmatch(inner)[1]
	}
	if old < 0 || inner != typeOf(was.Fields[old].Type, false) || inner == typeOf(f.Type, false) {
		return ""
	}
	return typeOf(f.Type, inner != declared && strings.Contains(declared, "Nullable(") || was.Fields[old].Type.Elem != nil)
}

// storedDefinition returns what follows the name in the CREATE TABLE of t, without the table's comment.
func (s *store) storedDefinition(ctx context.Context, t *table) (string, error) {
	text, err := s.value(ctx, request{
		text: "SELECT create_table_query AS _weir_value FROM system.tables WHERE database = " + literal(t.name.Database) +
			" AND name = " + literal(t.name.Table),
	})
	return tableComment.ReplaceAllString(createHead.ReplaceAllString(text, ""), ""), err
}

// isPlain reports whether nobody has customized t: its definition has only what the sink would create for the shape was. If was is nil,
// any columns are accepted. The caller must remove the settings from definition, because the server adds its own.
func (t *table) isPlain(definition string, was *journal.Shape) bool {
	var columns []string
	for _, c := range t.columns {
		own := was == nil || slices.Contains([]string{versionColumn, deletedColumn, rowColumn}, c.Name)
		if at := was.IndexOf(c.Name); !own && (at < 0 || c.Type != typeOf(was.Fields[at].Type, !slices.Contains(was.Key, at))) {
			return false
		}
		columns = append(columns, identifier(c.Name)+" "+c.Type)
	}
	order, found := strings.CutPrefix(definition,
		" ("+strings.Join(columns, ", ")+") ENGINE = ReplacingMergeTree("+versionColumn+", "+deletedColumn+") ORDER BY ")
	return found && strings.Trim(order, "()") == strings.Trim(t.orderBy, "()")
}

// derive returns the definition of a table like t, with the key and the types of a step. fresh says that t was plain, and the definition
// was generated from the step. Otherwise it still has the columns of t, and the caller must rename, add and drop columns.
func (s *store) derive(ctx context.Context, t *table, step *journal.Step) (text string, fresh bool, err error) {
	if text, err = s.storedDefinition(ctx, t); err != nil {
		return "", false, err
	}
	if head, _, _ := strings.Cut(text, " SETTINGS "); t.isPlain(head, step.Before()) {
		return definition(step) + text[len(head):], true, nil
	}
	key := slices.DeleteFunc(t.sortingKey(), func(name string) bool { return name == rowColumn })
	if !slices.Equal(key, slices.Sorted(slices.Values(step.KeyNames()))) {
		return "", false, journal.Refusef("its key becomes %q, and a table with that key would lose the columns, types or partitions that "+
			"others have given %s; drop that table, or create it again with the new key", step.KeyNames(), t.name)
	}
	for i, f := range step.Fields {
		at := t.index(step.OldName(f.Name))
		if at < 0 {
			continue
		}
		if c, to := t.columns[at], retyped(step, i, t.columns[at].Type); to != "" {
			text = strings.Replace(text, identifier(c.Name)+" "+c.Type, identifier(c.Name)+" "+to, 1)
		}
	}
	return text, false, nil
}

// createCopy creates the empty table for a new copy, modelled on the target if that exists. The table gets its own name as its comment,
// which marks it as the copy; see swap.
func (s *store) createCopy(ctx context.Context, step *journal.Step) error {
	t, err := s.describe(ctx, step.From)
	text, fresh := definition(step), true
	switch {
	case err != nil, t == nil:
	case step.Reshaped:
		text, fresh, err = s.derive(ctx, t, step)
	default:
		text = " AS " + quoted(step.From)
	}
	if err != nil {
		return err
	}
	alter := "ALTER TABLE " + quoted(step.Table)
	statements := []string{"DROP TABLE IF EXISTS " + quoted(step.Table), "CREATE TABLE " + quoted(step.Table) + text}
	if !fresh {
		for _, old := range slices.Sorted(maps.Keys(step.Renamed)) {
			statements = append(statements, alter+" RENAME COLUMN IF EXISTS "+identifier(old)+" TO "+identifier(step.Renamed[old]))
		}
		for _, f := range step.Fields {
			if t.index(step.OldName(f.Name)) < 0 {
				statements = append(statements, alter+" ADD COLUMN IF NOT EXISTS "+identifier(f.Name)+" "+typeOf(f.Type, true))
			}
		}
		for _, name := range step.Dropped() {
			statements = append(statements, alter+" DROP COLUMN IF EXISTS "+identifier(name))
		}
	}
	return s.run(ctx, append(statements, alter+" MODIFY COMMENT "+literal(step.Table.Table))...)
}
