//go:build !weir_lean || weir_sql

package cli

import (
	"github.com/weirstream/weir/sql/exec/statedump"
	sql "github.com/weirstream/weir/sql/session"
)

// What the other commands need of SQL. bundle_nosql.go has the same names.
var (
	decodeSQLState = statedump.Decode
	sqlJobName     = sql.JobName
)
