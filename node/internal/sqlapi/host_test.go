package sqlapi

import (
	"github.com/weirstream/weir/node/internal/api"
	"github.com/weirstream/weir/node/internal/tables"
)

// The reader of tables finds this by a type assertion.
var _ tables.Host = (*api.API)(nil)
