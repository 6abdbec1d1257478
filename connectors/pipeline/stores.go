package pipeline

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/clickhouse"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/elasticsearch"
	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/jdbc"
	"github.com/weirstream/weir/connectors/tlsconfig"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/stream"
)

// storeSink is the sink jdbc, clickhouse or elasticsearch.
type storeSink struct {
	journal.Sink
	kind     string
	postgres bool // the server is PostgreSQL
}

func (s storeSink) add(in stream.Stream[replica.Batch], o replica.Options) {
	s.Options = o
	in.To(s.Sink, replica.Single, stream.UID(o.UID+s.kind), stream.Name(o.Name))
}

func (storeSink) wantsOldRows() bool { return false }

func (s storeSink) describe(ctx context.Context, name replica.Name) (string, error) {
	state, err := "exists", s.CheckTarget(ctx, name)
	if errors.Is(err, fs.ErrNotExist) {
		state, err = "to be created", nil
	}
	if placed := s.Server.Place(name).String(); placed != name.String() {
		state += " as " + placed
	}
	return state, err
}

// setStore reports err at a key, unless that is missing, which has been reported.
func (d *definition) setStore(k *keys, key string, server journal.Server, err error) {
	if err != nil && k.settings[key].value != "" {
		k.failf(key, "'%s': %v", key, err)
	}
	d.sink = storeSink{journal.Sink{Server: server}, k.settings["type"].value, strings.HasPrefix(k.text(key, ""), "jdbc:postgresql:")}
}

func (d *definition) readJDBC(k *keys) {
	c := jdbc.Config{URL: k.required("url"), User: k.text("username", ""), Password: k.text("password", "")}
	server, err := jdbc.Tables(c)
	for _, name := range c.IgnoredParameters() {
		k.warnf("url", "the parameter %s of 'url' is ignored: it is for the JDBC driver, which Weir does not use", name)
	}
	if err == nil && d.isSource(server.String()) {
		server = ownServer{server, d}
		if selects := d.capture.Filter; selects != nil { // the sink's own tables would feed its writes back to it
			d.capture.Filter = func(name database.TableName) bool { return selects(name) && !jdbc.IsOwnTable(name.Name) }
		}
	}
	d.setStore(k, "url", server, err)
	k.finish()
}

// isSource reports whether a URL has the address of the source, and for PostgreSQL its database.
func (d *definition) isSource(address string) bool {
	to, err := url.Parse(address)
	from, err2 := url.Parse(d.capture.Server.String())
	if err != nil || err2 != nil { // neither is a database
		return false
	}
	host := func(u *url.URL) string {
		return strings.TrimSuffix(strings.Replace(u.Host, "localhost", "127.0.0.1", 1), ":5432")
	}
	return host(to) == host(from) && (d.database == "" || to.Path == from.Path)
}

// ownServer is a target on the server of the source.
type ownServer struct {
	journal.Server
	*definition
}

// CheckName implements journal.NameChecker.
func (s ownServer) CheckName(name replica.Name) error {
	if s.capture.Filter != nil && s.capture.Filter(database.TableName{Schema: name.Database, Name: name.Table}) {
		return errors.New("it is on the source's server, and 'tables' selects it, so the pipeline would read what it writes; add a route to " +
			"another schema")
	}
	return nil
}

// readTLS returns a client for the keys ssl.*, which are those of SQL's connectors, or nil if the section has none.
func readTLS(k *keys) *http.Client {
	properties := map[string]string{}
	for _, o := range connector.TLSOptions {
		if o.Ignored {
			k.ignoreNow(o.Key, o.Description)
			continue
		}
		value := k.text(o.Key, "")
		if _, given := k.settings[o.Key]; given {
			properties[o.Key] = value
		}
	}
	if len(properties) == 0 {
		return nil
	}
	return &http.Client{Transport: tlsTransport(sync.OnceValues(func() (http.RoundTripper, error) {
		config, err := tlsconfig.FromProperties(properties)
		if err != nil { // not wrapped: a missing file would count as a missing table
			return nil, connectors.Permanent(errors.New(err.Error()))
		}
		return tlsconfig.HTTPClient(config).Transport, nil
	}))}
}

// tlsTransport reads the certificates at the first request, because a file is also parsed where they and their passwords are absent.
type tlsTransport func() (http.RoundTripper, error)

func (open tlsTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Scheme != "https" {
		return nil, connectors.Permanent(errors.New("the sink has keys ssl.*, and its URL does not use TLS; begin it with https://"))
	}
	transport, err := open()
	if err != nil {
		return nil, err
	}
	return transport.RoundTrip(r)
}

func (d *definition) readClickHouse(k *keys) {
	server, err := clickhouse.Tables(clickhouse.Server{
		URL: k.required("url"), Database: k.text("database-name", ""), User: k.text("username", ""), Password: k.text("password", ""),
		Client: readTLS(k),
	})
	d.setStore(k, "url", server, err)
	k.finish()
}

func (d *definition) readElasticsearch(k *keys) {
	cluster := elasticsearch.Cluster{User: k.text("username", ""), Password: k.text("password", ""), APIKey: k.text("api-key", "")}
	cluster.Client = readTLS(k)
	scheme := "http://"
	if cluster.Client != nil {
		scheme = "https://"
	}
	for _, host := range connector.Split(strings.ReplaceAll(k.required("hosts"), ";", ","), ",") {
		if !strings.Contains(host, "://") {
			host = scheme + host
		}
		cluster.Hosts = append(cluster.Hosts, host)
	}
	limit := func(key string, fallback int) int {
		n, err := strconv.Atoi(k.text(key, strconv.Itoa(fallback)))
		if err != nil || n < 0 {
			k.failf(key, "'%s' takes an integer from 0", key)
		}
		return cmp.Or(max(n, 0), math.MaxInt32) // 0 sets no limit
	}
	k.choice("version", "the sink writes no mapping types", "7", "8", "9")
	batching := elasticsearch.Batching{MaxActions: limit("batch.size.max", 500), MaxBytes: limit("batch.size.max.bytes", 5<<20)}
	server, err := elasticsearch.Tables(cluster, batching, limit("record.size.max.bytes", 10<<20))
	d.setStore(k, "hosts", server, err)
	k.ignore("documents are written when their checkpoint completes, one request at a time",
		"inflight.requests.max", "buffered.requests.max", "buffer.time.max.ms")
	k.ignore("no index is sharded", "sharding.suffix.separator")
	k.finish(refusal{[]string{"sharding.suffix.key"}, "a delete or an update would not find the index of its document"})
}
