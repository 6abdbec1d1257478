package table

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/internal/confine"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/plan"
)

type option = connector.Option

const (
	lookupPrefix   = "http.source.lookup."
	sinkPrefix     = "http.sink."
	securityPrefix = "http.security."
	exponential    = lookupPrefix + "retry-strategy.exponential-delay."
	transientCodes = "408,429,500,502,503,504"
)

func init() {
	connector.Register(connector.Spec{
		Name: "http", Aliases: []string{"http-async-sink", "http-sink"}, New: newTable,
		Description: "Looks rows up in a web service, or sends them to one. See [HTTP](connectors/http.md).",
		Options: slices.Concat(tableOptions, connectionOptions, lookupOptions, connector.LookupOptions, sinkOptions, batching.Options(),
			connector.IgnoredBecause(connector.ForJVM, lookupPrefix+"response.thread-pool.size", lookupPrefix+"request-callback",
				sinkPrefix+"request-callback"),
			connector.IgnoredBecause("requests are not logged", "http.logging.level"),
			connector.IgnoredBecause("HTTP/2 is used only where TLS negotiates it", lookupPrefix+"http-version"),
			connector.IgnoredBecause("the timeout of a request includes connecting", lookupPrefix+"connection.timeout"),
			connector.IgnoredBecause("one batch is sent while the next fills", "sink.requests.max-inflight", "sink.requests.max-buffered")),
		Overview: connector.Overview{
			Title: "[HTTP](http.md)", Reads: "lookups", Writes: "yes",
			Sinks: []connector.SinkGuarantee{{Name: "HTTP", Delivery: "at least once", Visible: "at once"}},
		},
		Unpartitioned: true,
	})
}

var tableOptions = []option{
	{Key: "url", Required: true, Description: "The URL. For lookups, `{{column}}` in its path or query stands for a key."},
	{Key: "format", Required: true, Description: "The [format](#formats) of a lookup's responses, and of a sink's rows."},
	{Key: securityPrefix + "oidc.token.endpoint.url", Description: "Where to fetch bearer tokens."},
	{Key: securityPrefix + "oidc.token.request", Secret: true, Description: "The URL-encoded form that asks for a token."},
	{Key: securityPrefix + "oidc.token.expiry.reduction", Type: connector.Duration, Default: "1 s",
		Description: "How long before its expiry a token is replaced."},
}

// connectionOptions are shared by tables and models.
var connectionOptions = []option{
	{Key: "http.rate-limit", Type: connector.Float, Description: "Most requests per second and subtask, including retries. Not in Flink."},
	{Key: securityPrefix + "cert.server", Description: "PEM files of certificates to trust besides the system's, separated by commas."},
	{Key: securityPrefix + "cert.client", Description: "PEM file of the client's certificate."},
	{Key: securityPrefix + "key.client", Description: "PEM file of its key."},
}

var lookupOptions = []option{
	{Key: "lookup-method", Choices: []string{"GET", "POST", "PUT"}, Default: "GET", Description: "`GET` has the keys in its query."},
	{Key: "http.request.url-map", Description: "Placeholders of the URL that differ from their columns, as `column:name,…`."},
	{Key: "http.request.body-template", Description: "The JSON of a `POST` or `PUT`, with `{{column}}`. By default it has all keys."},
	{Key: "lookup-query-creator", Choices: []string{"http-generic-json-url", "http-generic-get-query", "http-generic-json-query"},
		Description: "It follows from the three options above."},
	{Key: "asyncPolling", Type: connector.Bool, Default: "true", Description: "If false, a subtask sends one request at a time."},
	{Key: lookupPrefix + "request.thread-pool.size", Type: connector.Int, Min: 1, Default: "8",
		Description: "Concurrent lookups per subtask."},
	{Key: lookupPrefix + "request.timeout", Type: connector.Duration, Default: "30 s",
		Description: "Timeout of one attempt. A number without a unit is in seconds."},
	{Key: lookupPrefix + "header.*", Secret: true, Description: "A header. An `Authorization` of `user:password` is basic authentication."},
	{Key: lookupPrefix + "use-raw-authorization-header", Type: connector.Bool, Default: "false", Description: "Send even that as it is."},
	{Key: lookupPrefix + "result-type", Choices: []string{"single-value", "array"}, Description: "It follows from each response."},
	{Key: lookupPrefix + "success-codes", Default: "2XX", Description: "Statuses whose body has rows, as in `2XX,!203`."},
	{Key: lookupPrefix + "ignored-response-codes", Description: "Statuses that mean no rows, such as `404`."},
	{Key: lookupPrefix + "retry-codes", Default: transientCodes, Description: "Statuses that are retried."},
	{Key: lookupPrefix + "continue-on-error", Type: connector.Bool, Default: "false", Description: "A failed lookup finds no rows."},
	{Key: "lookup.max-retries", Type: connector.Int, Default: "3", Description: "Retries of one lookup."},
	{Key: lookupPrefix + "retry-strategy.type", Choices: []string{"fixed-delay", "exponential-delay"}, Default: "fixed-delay",
		Description: "How the pauses between attempts grow."},
	{Key: lookupPrefix + "retry-strategy.fixed-delay.delay", Type: connector.Duration, Default: "1 s", Description: "The fixed pause."},
	{Key: exponential + "initial-backoff", Type: connector.Duration, Default: "1 s", Description: "The first pause."},
	{Key: exponential + "max-backoff", Type: connector.Duration, Default: "1 min", Description: "The longest pause."},
	{Key: exponential + "backoff-multiplier", Type: connector.Float, Default: "1.5", Description: "The factor between two pauses."},
}

var sinkOptions = []option{
	{Key: "insert-method", Choices: []string{"POST", "PUT"}, Default: "POST", Description: "The method of a sink."},
	{Key: sinkPrefix + "writer.request.mode", Choices: []string{"batch", "single"}, Default: "batch",
		Description: "A request has a JSON array of rows, or one row in any format."},
	{Key: sinkPrefix + "request.batch.size", Type: connector.Int, Min: 1, Default: "500", Description: "Most rows in such an array."},
	{Key: sinkPrefix + "writer.thread-pool.size", Type: connector.Int, Min: 1, Default: "1",
		Description: "Concurrent requests per subtask. With more than one, rows lose their order."},
	{Key: sinkPrefix + "request.timeout", Type: connector.Duration, Default: "30 s",
		Description: "Timeout of one attempt. A number without a unit is in seconds."},
	{Key: sinkPrefix + "header.*", Secret: true, Description: "A header, as for lookups."},
	{Key: sinkPrefix + "error.code", Default: "3XX,4XX,5XX", Description: "Statuses that are failures."},
	{Key: sinkPrefix + "error.code.exclude", Description: "Statuses that count as delivered nevertheless, such as `409`."},
	{Key: sinkPrefix + "retry-codes", Default: transientCodes, Description: "Failures that are retried."},
	{Key: "sink.max-retries", Type: connector.Int, Default: "10", Description: "Retries of one request. Pauses double from 0.1 s to 10 s."},
	connector.Parallelism,
}

var batching = connector.Batching{
	Default: connector.Batch{Rows: 500, Bytes: 5 << 20, Interval: time.Second}, MinRows: 1,
	RowsKey: "sink.batch.max-size", BytesKey: "sink.flush-buffer.size", IntervalKey: "sink.flush-buffer.timeout",
}

// httpTable is read by lookups, and written.
type httpTable struct {
	*lookupTable
	*sinkTable
}

func newTable(t *connector.Table) (plan.Connector, error) {
	o := t.Options
	address, shared := readURL(o, "url"), readConnection(o)
	if key := securityPrefix + "oidc.token.endpoint.url"; o.Has(key) {
		form := request{readURL(o, key), []byte(o.Require(securityPrefix + "oidc.token.request"))}
		shared.token = &tokenRequest{form, o.Duration(securityPrefix + "oidc.token.expiry.reduction")}
	}
	f, err := t.Format("format", "")
	if at := slices.IndexFunc(t.Def.Columns, func(c ast.ColumnDef) bool { return c.Metadata }); at >= 0 {
		err = fmt.Errorf("column %s: the connector has no metadata", t.Def.Columns[at].Name)
	}
	return httpTable{readLookup(o, shared, address, f), readSink(o, shared, address, f)}, err
}

func readURL(o *connector.Options, key string) string {
	address := o.String(key)
	u, err := url.Parse(address) // it refuses braces in the host (I1)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || strings.ContainsAny(address, "# ") {
		if o.Has(key) {
			o.Failf("the option '%s' must be like https://host/path?query, without spaces or #, and with a fixed host", key)
		}
	} else if err := confine.CheckHost(u); err != nil {
		o.Failf("the option '%s': %w", key, err)
	}
	return address
}

func readConnection(o *connector.Options) (e endpoint) {
	const lowestRate = 0.001
	if rate := o.Float("http.rate-limit"); rate >= lowestRate {
		e.interval = time.Duration(float64(time.Second) / rate)
	} else if o.Has("http.rate-limit") {
		o.Failf("'http.rate-limit' must be at least %v", lowestRate)
	}
	var err error
	if e.tls, err = readTLS(o.Scope(securityPrefix)); err != nil {
		o.Failf("'%s*': %w", securityPrefix, err)
	}
	return e
}

func readTLS(o *connector.Options) (*tls.Config, error) {
	c := &tls.Config{MinVersion: tls.VersionTLS12}
	for _, name := range o.List("cert.server", ",") {
		if c.RootCAs == nil {
			system, _ := x509.SystemCertPool() // a machine may have none
			c.RootCAs = cmp.Or(system, x509.NewCertPool())
		}
		if text, err := confine.ReadFile(name); err != nil || !c.RootCAs.AppendCertsFromPEM(text) {
			return nil, cmp.Or(err, fmt.Errorf("%s has no certificate in PEM", name))
		}
	}
	if !o.Has("cert.client") && !o.Has("key.client") {
		return c, nil
	}
	certificate, certificateErr := confine.ReadFile(o.Require("cert.client"))
	key, keyErr := confine.ReadFile(o.Require("key.client"))
	pair, err := tls.X509KeyPair(certificate, key)
	c.Certificates = []tls.Certificate{pair}
	return c, cmp.Or(certificateErr, keyErr, err)
}

func readTimeout(o *connector.Options, key string) time.Duration {
	if o.Duration(key) <= 0 {
		o.Failf("'%s' must be positive", key)
	}
	return o.Duration(key)
}

// readFlinkTimeout reads a timeout that Flink's connector takes as a number of seconds, although it documents a duration.
func readFlinkTimeout(o *connector.Options, key string) time.Duration {
	timeout := readTimeout(o, key)
	if seconds, err := strconv.ParseInt(strings.TrimSpace(o.Peek(key)), 10, 32); err == nil { // otherwise it has a unit
		return time.Duration(seconds) * time.Second
	}
	return timeout
}

func readConcurrency(o *connector.Options, key string) int {
	if o.Int(key) > maxConcurrency {
		o.Failf("'%s' must be at most %d", key, maxConcurrency)
	}
	return int(o.Int(key))
}

var headerName = regexp.MustCompile(`^[\w.!#$%&*+^|~-]+$`)

// readHeader adds the options with a prefix to the default headers. contentType may be "".
func readHeader(o *connector.Options, prefix, contentType string, rawAuthorization bool) http.Header {
	header, given := http.Header{"User-Agent": {"weir"}}, o.WithPrefix(prefix)
	if contentType != "" {
		header.Set("Content-Type", contentType)
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if header.Set(name, given[name]); !headerName.MatchString(name) || strings.ContainsAny(given[name], "\r\n\x00") {
			o.Failf("the option '%s%s' is not a valid header", prefix, name)
		}
		if slices.Contains([]string{"host", "content-length", "transfer-encoding", "accept-encoding"}, strings.ToLower(name)) {
			o.Failf("the option '%s%s' is not supported: the client sets this header", prefix, name)
		}
	}
	value := header.Get("Authorization")
	if user, _, pair := strings.Cut(value, ":"); pair && !rawAuthorization && !strings.Contains(user, " ") {
		header.Set("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(value)))
	}
	return header
}

type statusSet map[int]bool

var statusTerm = regexp.MustCompile(`^!?[1-5](\d\d|XX)$`)

// statuses returns the set of a list such as 2XX,404,!203.
func statuses(list string) statusSet {
	set, terms := statusSet{}, connector.Split(strings.ToUpper(list), ",")
	for status := 100; status < 600; status++ {
		code := strconv.Itoa(status)
		has := func(sign string) bool {
			return slices.Contains(terms, sign+code) || slices.Contains(terms, sign+code[:1]+"XX")
		}
		if has("") && !has("!") {
			set[status] = true
		}
	}
	return set
}

func readStatuses(o *connector.Options, key string) statusSet {
	for _, term := range o.List(key, ",") {
		if !statusTerm.MatchString(strings.ToUpper(term)) {
			o.Failf("the option '%s' has '%s'; write statuses such as 404, 5XX or !501", key, term)
		}
	}
	return statuses(o.String(key))
}
