package table

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/plan"
)

type sinkTable struct {
	to          endpoint
	address     string
	encoding    *formats.Format
	arrays      bool
	perRequest  int // rows
	batch       connector.Batch
	parallelism int
}

func isJSON(f *formats.Format) bool { return f != nil && strings.HasSuffix(f.Name, "json") }

func readSink(o *connector.Options, e endpoint, address string, f *formats.Format) *sinkTable {
	contentType := "application/octet-stream"
	if isJSON(f) {
		contentType = "application/json"
	}
	e.method, e.header = o.String("insert-method"), readHeader(o, sinkPrefix+"header.", contentType, false)
	e.timeout, e.concurrency = readFlinkTimeout(o, sinkPrefix+"request.timeout"), readConcurrency(o, sinkPrefix+"writer.thread-pool.size")
	e.retry = retryPolicy{int(o.Int("sink.max-retries")), 100 * time.Millisecond, 10 * time.Second, 2}
	e.success, e.transient = statuses("2XX,3XX,4XX,5XX"), readStatuses(o, sinkPrefix+"retry-codes")
	failures, excluded := readStatuses(o, sinkPrefix+"error.code"), readStatuses(o, sinkPrefix+"error.code.exclude")
	maps.Copy(failures, statuses("3XX")) // a redirect that was not followed has delivered nothing
	maps.DeleteFunc(e.success, func(status int, _ bool) bool { return failures[status] && !excluded[status] })
	t := &sinkTable{to: e, address: address, encoding: f, perRequest: 1, batch: batching.Read(o), parallelism: int(o.Int("sink.parallelism"))}
	if t.arrays = o.String(sinkPrefix+"writer.request.mode") == "batch"; t.arrays {
		t.perRequest = int(o.Int(sinkPrefix + "request.batch.size"))
	}
	return t
}

func (t *sinkTable) Write(w plan.Write) (*plan.Sink, error) {
	fields, err := connector.FieldsOf(w.Columns)
	switch f := t.encoding; {
	case err != nil:
		return nil, err
	case w.Overwrite:
		return nil, errors.New("the connector 'http' cannot overwrite; write INSERT INTO")
	case f.Encoder == nil:
		return nil, fmt.Errorf("the format '%s' cannot be sent", f.Name)
	case placeholder.MatchString(t.address):
		return nil, errors.New("the 'url' of a sink cannot have placeholders")
	case t.arrays && !isJSON(f):
		return nil, fmt.Errorf("a batch is a JSON array; for the format '%s', set '%swriter.request.mode' = 'single'", f.Name, sinkPrefix)
	case w.Changelog != plan.Appends && t.to.concurrency > 1:
		return nil, fmt.Errorf("changes must arrive in order; remove '%swriter.thread-pool.size'", sinkPrefix)
	}
	start := func(connectors.WriterContext) (connector.RowEncoder[[]byte], error) {
		encode, err := t.encoding.Encoder(formats.Schema{Fields: fields})
		return func(b *column.Batch, i int, row *[]byte) (err error) {
			*row, err = encode((*row)[:0], b, i)
			return err
		}, err
	}
	out := &plan.Sink{Sink: connector.Scatter(rowSink{t}, start), Parallelism: t.parallelism}
	if t.encoding.Changes {
		out.Changelog = plan.Retracts
	}
	_, err = start(connectors.WriterContext{})
	return out, err
}

// rowSink sends encoded rows. A checkpoint waits for their responses.
type rowSink struct{ *sinkTable }

func (rowSink) Check() error                                                     { return nil }
func (rowSink) Committer(connectors.WriterContext) (connectors.Committer, error) { return nil, nil }

func (s rowSink) Writer(ctx connectors.WriterContext, _ [][]byte) (connectors.Writer[[]byte], error) {
	c := s.to.open()
	c.beforeAttempt = ctx.AwaitLease
	return &kit.Writer[[]byte, []byte]{
		Context: ctx, Batching: kit.Batching(s.batch), Release: c.Close,
		Encode: func(row, kept *[]byte) (int, error) {
			*kept = bytes.Clone(*row)
			return len(*row) + len(","), nil
		},
		Send: func(ctx context.Context, rows [][]byte, _ func(error) error) error {
			groups := slices.Collect(slices.Chunk(rows, s.perRequest))
			return c.each(ctx, len(groups), func(ctx context.Context, i int) error {
				body := groups[i][0]
				if s.arrays {
					body = slices.Concat([]byte("["), bytes.Join(groups[i], []byte(",")), []byte("]"))
				}
				_, err := c.call(ctx, request{s.address, body})
				return err
			})
		},
	}, nil
}
