package target_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/connectors/pipeline"
	"github.com/weirstream/weir/connectors/pipeline/target"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/types"
)

var linesSpec = target.Spec{
	Name: "lines", Kind: target.Log, Description: "Appends a line of JSON to a file for each change.",
	Options: append(connector.IgnoredBecause("lines are written at each checkpoint", "flush.interval"),
		connector.Option{Key: "path", Required: true, Description: "The file."}),
	NewLog: func(o *connector.Options) (connectors.Sink[target.Change], error) {
		return lines(o.String("path")), nil
	},
}

func init() { pipeline.RegisterSink(linesSpec) }

// This log writes at least once, as every sink on kit.Writer does.
func Example_log() {
	p, err := pipeline.Parse("shop.yaml", `
source: {type: mysql, hostname: db, username: weir, tables: shop.\.*}
sink: {type: lines, path: /data/changes.jsonl, flush.interval: 1s}`)
	if err == nil {
		fmt.Println(p.Ignored()[0])
		_, err = p.Job()
	}
	fmt.Println(err)
	// Output:
	// shop.yaml, line 3: sink: the key 'flush.interval' is ignored: lines are written at each checkpoint
	// <nil>
}

// lines implements connectors.Sink.
type lines string

type line struct {
	Table         string
	Op            target.Op
	Before, After map[string]string
}

func (lines) Check() error                                                     { return nil }
func (lines) Committer(connectors.WriterContext) (connectors.Committer, error) { return nil, nil }

func (l lines) Writer(ctx connectors.WriterContext, _ [][]byte) (connectors.Writer[target.Change], error) {
	return &kit.Writer[target.Change, []byte]{Context: ctx, Encode: encode, Send: l.send}, nil
}

func encode(c *target.Change, out *[]byte) (size int, _ error) {
	texts := func(values []types.Value) map[string]string {
		row := map[string]string{}
		for i, v := range values {
			if v != nil {
				row[c.Columns[i].Name] = target.Text(c.Columns[i].Type, v)
			}
		}
		return row
	}
	encoded, err := json.Marshal(line{c.Target.String(), c.Op, texts(c.Before), texts(c.After)})
	*out = append(encoded, '\n')
	return len(*out), err
}

func (l lines) send(_ context.Context, batch [][]byte, _ func(error) error) error {
	file, err := os.OpenFile(string(l), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o666)
	if err != nil {
		return err
	}
	_, err = file.Write(slices.Concat(batch...))
	return errors.Join(err, file.Sync(), file.Close())
}
