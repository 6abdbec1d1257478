//go:build !weir_lean || weir_sql

package cli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/jars"
	"github.com/weirstream/weir/node/sqlengine/pyhost"
)

func init() { withJarSQL = serveJarSQL }

func serveJarSQL(c *cobra.Command, f *jarFlags, program *jars.Program, run func() error) error {
	return pyhost.ServeJar(context.Background(), program, func() (pyhost.Config, error) {
		flags := sqlFlags{local: f.local, connect: f.connect}
		cfg, err := flags.config(context.Background(), c)
		return pyhost.Config{Session: cfg, Local: f.local}, err
	}, run)
}
