//go:build !weir_lean || weir_sql

package cli

import (
	"github.com/weirstream/weir/node/sqlengine"
	"github.com/weirstream/weir/sql/catalog"
)

// PutRenamed implements catalog.Renamer.
func (r *remoteCatalog) PutRenamed(from, key, text string) error {
	return catalog.PutRenamed(sqlengine.Catalog(r.ctx, r.client), from, key, text)
}
