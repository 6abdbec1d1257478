//go:build !weir_lean || weir_sql

package cli

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"sync"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/jars"
	"github.com/weirstream/weir/node/sqlengine/pyhost"
)

func init() { withJarSQL = serveJarSQL }

// serveJarSQL starts the engine at the program's first request. The end waits for local INSERTs.
func serveJarSQL(c *cobra.Command, f *jarFlags, program *jars.Program, run func() error) error {
	in, requests := io.Pipe()
	replies, out := io.Pipe()
	var engine sync.WaitGroup
	defer engine.Wait()
	defer requests.Close()
	var lines *bufio.Reader
	program.SQL = func(request []byte) ([]byte, error) {
		if lines == nil {
			flags := sqlFlags{local: f.local, connect: f.connect}
			cfg, err := flags.config(context.Background(), c)
			if err != nil {
				return nil, err
			}
			lines = bufio.NewReader(replies)
			engine.Go(func() {
				err := pyhost.Serve(context.Background(), in, out, pyhost.Config{Session: cfg, Local: f.local})
				_, _ = in.CloseWithError(err), out.CloseWithError(err) // neither can fail
			})
		}
		if _, err := requests.Write(request); err != nil {
			return nil, err
		}
		return lines.ReadBytes('\n')
	}
	if err := run(); err != nil || lines == nil {
		return err
	}
	for {
		var reply struct {
			Done  bool
			Error string
		}
		line, err := program.SQL([]byte(`{"op":"finish"}`))
		if err == nil {
			err = json.Unmarshal(line, &reply)
		}
		if reply.Error != "" {
			return errors.New(reply.Error)
		} else if err != nil || reply.Done {
			return err
		}
	}
}
