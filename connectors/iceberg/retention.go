package iceberg

import (
	"context"
	"strings"

	"github.com/weirstream/weir/connectors/internal/replica"
)

// This file keeps the tables of WriteTables from growing without bound. The properties that do so are in Options.NewProperties.

// BoundedProperties returns the properties with which a table that gets a commit every few seconds keeps a constant size of metadata:
// it is compacted, and keeps the snapshots of one hour, at least 10, and 20 older metadata files. It is for package pipeline.
func BoundedProperties() map[string]string {
	return map[string]string{
		RewriteProperty: "true", fileRowsProperty: "100000", ExpireProperty: "true",
		"history.expire.max-snapshot-age-ms": "3600000", "history.expire.min-snapshots-to-keep": "10",
		"write.metadata.delete-after-commit.enabled": "true", "write.metadata.previous-versions-max": "20",
	}
}

// GrowthWarning says what to do about a table whose properties let its history grow without bound. It is empty if they do not, or if
// somebody has chosen that. job has the properties that a job overrides. It is for package pipeline.
func GrowthWarning(table, job map[string]string) string {
	all := merged(table, job)
	if all[ExpireProperty] != "" || refusesExpiry(all) {
		return ""
	}
	return "the table keeps all its snapshots, so its metadata grows with each commit; set table.properties." + ExpireProperty +
		" and table.properties.write.metadata.delete-after-commit.enabled to true, or the first to false if another engine expires them"
}

func refusesExpiry(properties map[string]string) bool {
	return strings.EqualFold(properties["gc.enabled"], "false")
}

// newProperties returns the properties of a new table for a source.
func (d *distributor) newProperties(source *replica.Table) map[string]string {
	defaults, given := merged(d.options.NewProperties), merged(d.options.Properties, source.Properties)
	if refusesExpiry(given) {
		delete(defaults, ExpireProperty)
	}
	if source.Owner != "" {
		defaults = merged(defaults, map[string]string{ownerProperty: source.Owner})
	}
	return merged(defaults, given)
}

// loadNew loads a table that the job has created. It withdraws the default of expiry if the catalog forbids that, as Nessie does.
func (d *distributor) loadNew(ctx context.Context, to Table, source *replica.Table) (*table, error) {
	t, err := to.load(ctx, d.catalog)
	if err != nil || !refusesExpiry(t.Properties) || t.Properties[ExpireProperty] == "" ||
		merged(d.options.Properties, source.Properties)[ExpireProperty] != "" {
		return t, err
	}
	if err := d.catalog.setProperties(ctx, t, nil, []string{ExpireProperty}); err != nil {
		return nil, err
	}
	return to.load(ctx, d.catalog)
}

// warnOfGrowth is called when an attempt first loads a table.
func (d *distributor) warnOfGrowth(t *table, name replica.Name) {
	if warning := GrowthWarning(t.Properties, d.options.Properties); warning != "" {
		d.ctx.Log.Warn(warning, "table", name.String())
	}
}
