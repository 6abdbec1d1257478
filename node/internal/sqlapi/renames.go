package sqlapi

import (
	"context"

	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/tablechange"
)

// renamedKeys maps the new catalog key of each renamed table to its present key.
func renamedKeys(c tablechange.Change, all tablechange.Entries) map[string]string {
	keys := map[string]string{}
	for name := range c.Renames {
		keys[all.Drafts[c.Renames.Name(name)].Key()] = all.Stored[name].Key()
	}
	return keys
}

// keepAuthors signs the texts of renamed tables for those who have written them. An administrator's RENAME lends a table no rights.
func (a *Cluster) keepAuthors(texts, stored, renamed map[string]string) error {
	token, others, err := a.Access.Credentials.HTTPTokens()
	if err != nil {
		return err
	}
	for key, from := range renamed {
		if author, ok := authorOf(append(others, token), from, stored[from]); ok {
			texts[key] = sign(token, author, key, texts[key])
		}
	}
	return nil
}

// findRows returns an error unless a checkpoint keeps a table, by this name or by the one that it had before a rename.
func (a *Cluster) findRows(ctx context.Context, place, job, table string) error {
	err := a.tables.Find(place, job, table)
	if err == nil {
		return nil
	}
	objects, _ := a.Objects(ctx) // the first error stands
	e := catalog.FindMaterialized(objects, table, func(m *catalog.Materialized) bool { return m.StoredAs != nil })
	if e == nil {
		return err
	}
	return a.tables.Find(place, job, e.StoredName())
}
