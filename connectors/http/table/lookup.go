package table

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/http"
	"strings"
	"sync"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

type lookupTable struct {
	endpoint
	url, body  string
	urlColumns map[string]string // by placeholder
	format     *formats.Format
	empty      statusSet // that mean no rows
	tolerant   bool
	cache      connector.LookupCache
}

func readLookup(o *connector.Options, e endpoint, address string, f *formats.Format) *lookupTable {
	t := &lookupTable{
		endpoint: e, url: address, body: o.String("http.request.body-template"), urlColumns: map[string]string{}, format: f,
		empty: readStatuses(o, lookupPrefix+"ignored-response-codes"), tolerant: o.Bool(lookupPrefix + "continue-on-error"),
		cache: o.LookupCache(),
	}
	if t.tolerant { // or an outage would be cached
		t.cache.RetryMissing = true
		o.Ignore("lookup.partial-cache.cache-missing-key", "with continue-on-error, a missing key may be a failed lookup")
	}
	t.method, t.timeout, t.concurrency = o.String("lookup-method"), readFlinkTimeout(o, lookupPrefix+"request.timeout"), 1
	if o.Bool("asyncPolling") {
		t.concurrency = readConcurrency(o, lookupPrefix+"request.thread-pool.size")
	}
	contentType := "application/json"
	if t.method == http.MethodGet {
		contentType = ""
	}
	t.header = readHeader(o, lookupPrefix+"header.", contentType, o.Bool(lookupPrefix+"use-raw-authorization-header"))
	t.success, t.transient = readStatuses(o, lookupPrefix+"success-codes"), readStatuses(o, lookupPrefix+"retry-codes")
	maps.Copy(t.success, t.empty)
	t.retry = readRetry(o)
	for _, pair := range o.List("http.request.url-map", ",") {
		name, inURL, ok := strings.Cut(pair, ":")
		if t.urlColumns[strings.TrimSpace(inURL)] = strings.TrimSpace(name); !ok {
			o.Failf("'http.request.url-map' has '%s'; write column:placeholder", pair)
		}
	}
	if t.body != "" && (t.method == http.MethodGet || !json.Valid([]byte(placeholder.ReplaceAllString(t.body, `["x"]`)))) {
		o.Failf("'http.request.body-template' needs the 'lookup-method' POST or PUT, and JSON with {{column}} as values, without quotes")
	}
	o.String("lookup-query-creator") // the declarations have checked these
	o.String(lookupPrefix + "result-type")
	return t
}

func readRetry(o *connector.Options) retryPolicy {
	retries := int(o.Int("lookup.max-retries"))
	if o.String(lookupPrefix+"retry-strategy.type") == "fixed-delay" {
		delay := o.Duration(lookupPrefix + "retry-strategy.fixed-delay.delay")
		return retryPolicy{retries, delay, delay, 1}
	}
	o = o.Scope(exponential)
	r := retryPolicy{retries, o.Duration("initial-backoff"), o.Duration("max-backoff"), o.Float("backoff-multiplier")}
	if r.factor < 1 || math.IsNaN(r.factor) || math.IsInf(r.factor, 0) {
		o.Failf("'%s' must be at least 1", o.Key("backoff-multiplier"))
	}
	return r
}

func (t *lookupTable) Scan() (*plan.Scan, error) {
	return &plan.Scan{Lookup: t.lookup, Source: func([]plan.Column) (connectors.Source[column.Batch], error) {
		return nil, errors.New("the connector 'http' is read only by lookup joins; write JOIN … FOR SYSTEM_TIME AS OF a PROCTIME() column")
	}}, nil
}

// lookup is a table in one join.
type lookup struct {
	*lookupTable
	columns  []plan.Column
	fields   []types.Field
	keys     []int
	requests requestTemplate
}

func (t *lookupTable) lookup(columns []plan.Column, keys []int) (_ plan.Lookup, err error) {
	if t.format.Decoder == nil || t.format.Changes {
		return nil, fmt.Errorf("a lookup cannot read the format '%s'", t.format.Name)
	}
	l := &lookup{lookupTable: t, columns: columns, keys: keys}
	if l.fields, err = connector.FieldsOf(columns); err != nil {
		return nil, err
	}
	var keyFields []types.Field
	for _, k := range keys {
		l.fields[k].Type.NotNull = false // a response need not repeat the key
		keyFields = append(keyFields, l.fields[k])
	}
	if l.requests, err = t.template(keyFields); err != nil {
		return nil, err
	}
	_, err = t.format.Decoder(formats.Schema{Fields: l.fields})
	return l, err
}

// lookupConn adds Skipped to the caching connection.
type lookupConn struct {
	plan.LookupConn
	*client
}

func (l *lookup) Open() (plan.LookupConn, error) {
	decode, err := l.format.Decoder(formats.Schema{Fields: l.fields})
	if err != nil {
		return nil, err
	}
	f := &fetcher{caller: l.open(), of: l, decode: decode, decoded: formats.NewRows(connector.TypesOf(l.fields))}
	cached := connector.Lookup{Columns: l.columns, Keys: l.keys, Cache: l.cache, Connect: func() (connector.Fetcher, error) { return f, nil }}
	conn, err := cached.Open()
	return lookupConn{conn, f.client}, err
}

type fetcher struct {
	caller
	of *lookup

	decoding sync.Mutex // guards what follows, and the rows of Fetch
	decode   formats.Decoder
	decoded  *formats.Rows
}

func (f *fetcher) Fetch(keys [][]types.Value, rows *formats.Rows) error {
	return f.each(f.ctx, len(keys), func(ctx context.Context, i int) error {
		r, ok := f.of.requests.request(keys[i])
		if !ok {
			return nil
		}
		got, err := f.call(ctx, r)
		if body := bytes.TrimSpace(got.body); err == nil && !f.of.empty[got.status] && len(body) > 0 && string(body) != "null" {
			if err = f.add(rows, keys[i], got.body); err != nil {
				err = fmt.Errorf("the response of %s: %w", originOf(r.url), err)
			}
		}
		return f.tolerate(err, f.of.tolerant)
	})
}

// add appends the rows of a response that have the key. A key that was sent need not be repeated in them.
func (f *fetcher) add(to *formats.Rows, key []types.Value, body []byte) error {
	f.decoding.Lock()
	defer f.decoding.Unlock()
	err := f.decode(body, f.decoded)
	decoded := f.decoded.Take()
	if err != nil {
		return err
	}
	var differs string
	for i := range decoded.N {
		row, matches := decoded.Values(f.decoded.Types, i), true
		for k, c := range f.of.keys {
			sent := f.of.requests.sends(k)
			if row[c] == nil && sent {
				row[c] = key[k]
			} else if row[c] == nil || !types.Equal(f.of.fields[c].Type, row[c], key[k]) {
				if matches = false; sent {
					differs = f.of.fields[c].Name
				}
			}
		}
		if matches {
			to.Begin(operators.Insert)
			for c, v := range row {
				to.SetValue(c, v)
			}
		}
	}
	if differs != "" {
		f.skip(fmt.Errorf("a response has another %s than the request, so it does not satisfy the join", differs))
	}
	return nil
}
