package binlog

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/capture"
)

// InnoDB does not log the rows that a cascading foreign key changes, so no reader of the log can follow them. Capture reports such keys
// with its progress, for as long as they exist. The other sources log a warning, or fail.

const cascadingRules = "(delete_rule IN ('CASCADE', 'SET NULL') OR update_rule IN ('CASCADE', 'SET NULL'))"

// foreignKeyWords matches the statements that may add or remove a foreign key.
var foreignKeyWords = regexp.MustCompile(`(?i)\b(references|foreign|constraint|rename|drop)\b`)

// eachCascade visits the cascading foreign keys of the selected tables.
func (f *follower) eachCascade(ctx context.Context, visit func(table capture.QualifiedName, constraint string)) error {
	const query = "SELECT constraint_schema, table_name, constraint_name FROM information_schema.referential_constraints WHERE " +
		cascadingRules + " ORDER BY 1, 2, 3"
	return f.each(ctx, query, nil, func(row []*string) bool {
		if name := (capture.QualifiedName{Schema: *row[0], Name: *row[1]}); f.selects(name) {
			visit(name, *row[2])
		}
		return true
	})
}

// cascadeWarnings has a warning for each cascading foreign key of a selected table.
func (f *follower) cascadeWarnings(ctx context.Context) (warnings []string, _ error) {
	if f.SnapshotOnly {
		return nil, nil
	}
	err := f.eachCascade(ctx, func(table capture.QualifiedName, constraint string) {
		warnings = append(warnings, fmt.Sprintf("%s can become stale: its foreign key %s cascades, and InnoDB does not log the rows that "+
			"this changes; change them with statements of their own, or copy the table again afterwards", table, constraint))
	})
	return warnings, err
}

// checkCascades warns of a cascading foreign key of a table, or fails for it with Selection.RefusesCascades.
func (f *follower) checkCascades(ctx context.Context, name capture.QualifiedName) error {
	keys, err := f.query(ctx, "SELECT constraint_name FROM information_schema.referential_constraints WHERE constraint_schema = ? "+
		"AND table_name = ? AND "+cascadingRules, name.Schema, name.Name)
	switch {
	case len(keys) == 0:
		return err
	case f.RefusesCascades:
		return fmt.Errorf("the foreign key %s of %s cascades, and InnoDB does not log the rows that this changes: drop the cascade, or accept "+
			"stale rows with the option 'scan.cascades' = 'warn'; then resume", *keys[0][0], name)
	}
	f.Context.Log.Warn("a foreign key cascades into a captured table, and InnoDB does not log the rows that it changes: "+
		"change or delete them with statements of their own", "table", name.String(), "constraint", *keys[0][0])
	return err
}

// followCascades is called for a logged statement that may have changed foreign keys.
func (f *follower) followCascades(ctx context.Context, statement string) error {
	var tables []capture.QualifiedName
	var err error
	switch {
	case f.Options != nil:
		return f.reportCascades(ctx)
	case f.ByPattern():
		err = f.eachCascade(ctx, func(table capture.QualifiedName, _ string) { tables = append(tables, table) })
	default:
		tables = append(tables, f.single(f.Selection))
	}
	for _, name := range slices.Compact(tables) {
		if err == nil && strings.Contains(strings.ToLower(statement), strings.ToLower(name.Name)) {
			err = f.checkCascades(ctx, name)
		}
	}
	return err
}

// reportCascades brings the warnings of Capture up to date, and logs the new ones.
func (f *follower) reportCascades(ctx context.Context) error {
	if f.Options == nil {
		return nil
	}
	warnings, err := f.cascadeWarnings(ctx)
	if err != nil {
		return err
	}
	known := f.Queue.Warned()
	for _, warning := range warnings {
		if !slices.Contains(known, warning) {
			f.Context.Log.Warn(warning)
		}
	}
	f.Queue.SetWarnings(warnings)
	return nil
}
