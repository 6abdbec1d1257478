//go:build !weir_lean || weir_sql

package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/node/internal/sqlcases"
)

const caseLong = `Run SQL scripts on given inputs, and compare the result of each script's last SELECT with the expected rows.

A case is a file NAME.sql next to NAME.expected.jsonl, or a directory with job.sql and expected.jsonl.
In the script, ${DIR} stands for its directory. Scripts run in a copy of that directory, so they may write
to it. If the last statement is an INSERT, the rows are read from ${DIR}/out. Input is read in file order
at parallelism 1, so the same rows are late in every run.

A file NAME.TABLE.input.jsonl, or TABLE.input.jsonl next to job.sql, supplies the rows of a table, with one
JSON field per column. A case with such a file uses none of its script's connectors: all tables are read
from input files, and the rows of INSERTs are compared instead of written.

Expected rows are JSON lines, as --output json writes them. Their order is ignored unless the first line
is // ordered.`

func sqlTestCommand() *cobra.Command {
	var write bool
	c := &cobra.Command{
		Use: "test DIR...", Short: "Test SQL scripts against expected rows", Long: caseLong, Args: cobra.MinimumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			var all []sqlcases.Case
			for _, dir := range args {
				found, err := sqlcases.Find(dir, write)
				if err != nil {
					return err
				}
				all = append(all, found...)
			}
			if len(all) == 0 {
				return fmt.Errorf("%s has no cases: a case is name.sql with name.expected.jsonl, or a folder with job.sql and "+
					"expected.jsonl; --write creates the expected rows", strings.Join(args, ", "))
			}
			wrong := 0
			for _, k := range all {
				if !k.Check(c.Context(), c.OutOrStdout(), write) {
					wrong++
				}
			}
			fmt.Fprintf(c.OutOrStdout(), "%d of %d right\n", len(all)-wrong, len(all))
			if wrong > 0 {
				return fmt.Errorf("%d of %d cases are wrong", wrong, len(all))
			}
			return nil
		},
	}
	c.Flags().BoolVarP(&write, "write", "w", false, "save each script's result as its expected rows")
	return c
}
