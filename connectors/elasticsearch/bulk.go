package elasticsearch

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/internal/backoff"
	"github.com/weirstream/weir/timeservice"
)

const (
	// firstPause and longestPause bound the backoff between retries.
	firstPause, longestPause = 50 * time.Millisecond, 2 * time.Second
	// requestTimeout is longer than the minute for which a server waits for a missing shard.
	requestTimeout = 90 * time.Second
	// maxID is the server's limit, in bytes. A longer id would have the whole request refused.
	maxID = 512
	// maxAnswer bounds what is read of an answer, in bytes.
	maxAnswer = 64 << 20
)

var opNames = map[Op]string{Index: "index", Upsert: "update", Delete: "delete", Create: "create"}

// bulk sends the batches of one writer. It belongs to the writer's goroutine.
type bulk struct {
	cluster    *Cluster
	writer     *connectors.WriterContext
	maxActions int // of a request
	host       int
	// limit is the size, in bytes, to which requests are cut since the server has refused a larger one; 0 for none.
	limit int
	// dataStreams are the indexes that have turned out to accept only the operation create.
	dataStreams map[string]bool

	// reportsBlocks says that a blocked index ends a batch with errBlocked, instead of being retried.
	reportsBlocks bool

	// items are the actions of the current batch that the server has not accepted yet.
	items []item
	// refused decides about a document that no retry can help.
	refused func(error) error
}

// operation has the actions of one record. reset is optional, and has no lines if it is absent.
type operation struct{ reset, main item }

// item is an action with its lines of the request.
type item struct {
	Action
	lines []byte
	// reset marks an update that only clears fields, and has nothing to do for a missing document.
	reset bool
}

func (a *Action) check() error {
	switch {
	case opNames[a.Op] == "" || a.Index == "":
		return fmt.Errorf("%+v lacks an index or a known operation", *a)
	case a.ID == "" && (a.Op == Upsert || a.Op == Delete), len(a.ID) > maxID:
		return fmt.Errorf("the id %.60q does not have 1 to %d bytes", a.ID, maxID)
	}
	return nil
}

// resetItem sets some fields of the document of an Upsert to null, if the document exists.
func resetItem(a Action, fields []string) (item, error) {
	if len(fields) == 0 {
		return item{}, nil
	}
	nulls := map[string]any{}
	for _, name := range fields {
		nulls[name] = nil
	}
	var lines bytes.Buffer
	e := json.NewEncoder(&lines)
	err := errors.Join(e.Encode(map[string]Action{opNames[Upsert]: a}), e.Encode(map[string]any{"doc": nulls}))
	return item{Action: a, lines: lines.Bytes(), reset: true}, err
}

func newItem(a Action, document []byte) (item, error) {
	if err := a.check(); err != nil {
		return item{}, err
	}
	lines, err := json.Marshal(map[string]Action{opNames[a.Op]: a})
	if bytes.IndexByte(document, '\n') >= 0 { // in JSON it can only be white space
		document = bytes.ReplaceAll(document, []byte{'\n'}, []byte{' '})
	}
	switch lines = append(lines, '\n'); a.Op {
	case Upsert:
		lines = fmt.Appendf(lines, `{"doc":%s,"doc_as_upsert":true}`+"\n", document)
	case Index, Create:
		lines = append(append(lines, document...), '\n')
	}
	return item{Action: a, lines: lines}, err
}

// appends reports whether the item adds a document with an ID of the server's choice.
func (it *item) appends() bool { return it.Op == Index && it.ID == "" }

// toCreate turns an item that appends into the operation that data streams accept.
func (it *item) toCreate() {
	it.Op, it.lines = Create, append([]byte(`{"create"`), it.lines[len(`{"index"`):]...)
}

// send returns when the server has accepted or refused all actions of a batch.
func (b *bulk) send(ctx context.Context, batch []operation, refuse func(error) error) error {
	b.items, b.refused = make([]item, 0, len(batch)), refuse
	for _, op := range batch {
		if op.reset.lines != nil {
			b.items = append(b.items, op.reset)
		}
		if op.main.appends() && b.dataStreams[op.main.Index] {
			op.main.toCreate()
		}
		b.items = append(b.items, op.main)
	}
	c, clock := b.cluster, timeservice.Wall{}
	pauses := backoff.Exponential{First: cmp.Or(c.FirstPause, firstPause), Longest: cmp.Or(c.LongestPause, longestPause)}
	for since := clock.Nanos(); ; b.host++ {
		err := b.attempt(ctx)
		switch {
		case err == nil || connectors.IsPermanent(err):
			return err
		case time.Duration(clock.Nanos()-since) > c.GiveUp:
			return fmt.Errorf("elasticsearch: %d documents were not accepted within %v: %w", len(b.items), c.GiveUp, err)
		}
		connectors.ReportRetry(ctx, err)
		if !pauses.Wait(ctx) {
			return err
		}
		if err := b.writer.AwaitLease(); err != nil {
			return err
		}
	}
}

var errTooLarge = errors.New("413 Content Too Large")

// attempt sends the items in order, in as many requests as their limits ask for. It stops at the first failure.
func (b *bulk) attempt(ctx context.Context) error {
	for len(b.items) > 0 {
		if err := cmp.Or(b.writer.AwaitLease(), ctx.Err()); err != nil {
			return err
		}
		n, size := 1, len(b.items[0].lines)
		for ; n < len(b.items) && (b.limit == 0 || size+len(b.items[n].lines) <= b.limit); n++ {
			if n >= b.maxActions && !b.items[n-1].reset { // a reset stays with its upsert
				break
			}
			size += len(b.items[n].lines)
		}
		// A request that was abandoned could take effect after those of the next attempt.
		results, err := b.post(context.WithoutCancel(ctx), b.items[:n], size)
		switch {
		case err == nil:
			err = b.settle(results)
		case !errors.Is(err, errTooLarge):
		case n > 1:
			if b.limit, err = size/2, nil; b.writer.Log != nil {
				b.writer.Log.Warn("a bulk request is too large for the server and is split: lower 'sink.bulk-flush.max-size' (Batching.MaxBytes)",
					"bytes", size)
			}
		default:
			err = b.refused(fmt.Errorf("elasticsearch: a single document of %d bytes for index %s is refused with %w, so a lower "+
				"'sink.bulk-flush.max-size' cannot help: raise http.max_content_length, or the limit of the proxy", size, b.items[0].Index, err))
			if err == nil {
				b.items = b.items[1:]
			}
		}
		if err != nil {
			return err
		}
	}
	b.items = nil
	return nil
}

// result is what became of an action, by the name of its operation.
type result map[string]struct {
	Status int
	Error  json.RawMessage
}

// transient reports whether a retry may succeed.
func transient(status int) bool {
	return status == http.StatusTooManyRequests || status == http.StatusRequestTimeout || status == http.StatusConflict ||
		status >= http.StatusInternalServerError
}

var errBlocked = connectors.Permanent(errors.New("the index is closed, blocked or forbidden"))

func isBlock(status int, answer []byte) bool {
	return status == http.StatusForbidden || status == http.StatusBadRequest && bytes.Contains(answer, []byte("index_closed_exception")) ||
		status == http.StatusTooManyRequests && bytes.Contains(answer, []byte("cluster_block_exception"))
}

// newRequest returns an authenticated request to the current host.
func (b *bulk) newRequest(ctx context.Context, method, path string, body []byte) (*http.Request, error) {
	c := b.cluster
	req, err := http.NewRequestWithContext(ctx, method, strings.TrimSuffix(c.Hosts[b.host%len(c.Hosts)], "/")+path, bytes.NewReader(body))
	switch {
	case err != nil:
	case c.APIKey != "":
		req.Header.Set("Authorization", "ApiKey "+c.APIKey)
	case c.User != "":
		req.SetBasicAuth(c.User, c.Password)
	}
	return req, err
}

// post returns a result for each item.
func (b *bulk) post(ctx context.Context, items []item, size int) ([]result, error) {
	body := make([]byte, 0, size)
	for _, it := range items {
		body = append(body, it.lines...)
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	req, err := b.newRequest(ctx, http.MethodPost, "/_bulk?filter_path=items.*.status,items.*.error", body)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", "application/x-ndjson")
	resp, err := b.cluster.Client.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusRequestEntityTooLarge {
		return nil, errTooLarge
	}
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	if err != nil {
		return nil, err
	}
	var answer struct{ Items []result }
	if resp.StatusCode == http.StatusOK && json.Unmarshal(text, &answer) == nil && len(answer.Items) == len(items) {
		return answer.Items, nil
	}
	err = fmt.Errorf("%s answers %d documents of %d bytes with %s: %.500s", req.URL.Host, len(items), len(body), resp.Status, text)
	if !transient(resp.StatusCode) {
		err = connectors.Permanent(fmt.Errorf("elasticsearch: %w", err))
	}
	return nil, err
}

// settle removes the first items, which results are for. It keeps those that failed transiently, and all later ones on the same
// documents (I2), and returns an error if there are any.
func (b *bulk) settle(results []result) (again error) {
	var left []item
	waiting := map[[2]string]bool{}
	for i, it := range b.items[:len(results)] {
		r, document := results[i][opNames[it.Op]], [2]string{it.Index, it.ID}
		if waiting[document] {
			left = append(left, it)
			continue
		}
		mayBeMissing := it.Op == Delete || it.reset
		if r.Status/100 == 2 || mayBeMissing && r.Status == http.StatusNotFound || it.Op == Create && r.Status == http.StatusConflict {
			continue
		}
		err := fmt.Errorf("index %s refuses a document with status %d: %.500s: %.500s", it.Index, r.Status, r.Error, bytes.TrimSpace(it.lines))
		dataStream := bytes.Contains(r.Error, []byte("op_type of create are allowed in data streams"))
		switch {
		case dataStream && it.appends():
			b.dataStreams[it.Index] = true
			it.toCreate()
			left = append(left, it)
		case dataStream: // no document of this sink could be written, so skipping it would lose them all
			return connectors.Permanent(fmt.Errorf("elasticsearch: %s is a data stream, which is append-only: "+
				"remove the table's primary key, or in Go use the operation Create", it.Index))
		case b.reportsBlocks && isBlock(r.Status, r.Error):
			return fmt.Errorf("%w: %s: %.500s", errBlocked, it.Index, r.Error)
		case r.Status == http.StatusBadRequest && !bytes.Contains(r.Error, []byte("index_closed_exception")):
			if err := b.refused(fmt.Errorf("elasticsearch: %w", err)); err != nil {
				return err
			}
		default: // a block, a missing permission or a closed index is not the document's fault
			again, waiting[document], left = err, it.ID != "", append(left, it)
		}
	}
	b.items = b.items[len(results)-len(left):]
	copy(b.items, left)
	return again
}
