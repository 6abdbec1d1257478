package pipeline

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/clickhouse"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/elasticsearch"
	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/jdbc"
	"github.com/weirstream/weir/connectors/pipeline/target"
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

// rightsChecker is a journal.Server that can tell which privileges its user lacks.
type rightsChecker interface {
	MissingRights(ctx context.Context, targets []replica.Name) (missing []error, err error)
}

// checkTargets implements targetChecker.
func (s storeSink) checkTargets(ctx context.Context, c *checked, targets []replica.Name) {
	if own, ok := s.Server.(ownServer); ok {
		s.Server = own.Server
	}
	server, ok := s.Server.(rightsChecker)
	if !ok || ctx.Err() != nil {
		c.sinkErr = cmp.Or(c.sinkErr, ctx.Err())
		return
	}
	missing, err := server.MissingRights(ctx, targets)
	for _, problem := range missing {
		c.report(problem)
	}
	c.sinkErr = cmp.Or(c.sinkErr, err)
}

// setStore reports err at a key, unless that is missing, which has been reported.
func (d *definition) setStore(k *keys, key string, server journal.Server, err error) {
	if err != nil && k.settings[key].value != "" {
		k.failf(key, "'%s': %v", key, err)
	}
	d.sink = storeSink{journal.Sink{Server: server}, k.settings["type"].value, strings.HasPrefix(k.String(key), "jdbc:postgresql:")}
}

var jdbcSpec = connectorSpec{
	name: "jdbc", title: "JDBC", kind: target.Mirror, read: (*definition).readJDBC,
	description: "Writes [tables of PostgreSQL, MySQL or MariaDB](../connectors/pipeline-sinks.md#jdbc).",
	options: slices.Concat([]connector.Option{
		{Key: "url", Required: true, Description: "JDBC URL of the database that gets `weir_pipelines`. It also has the parameters of TLS."},
	}, loginOptions),
}

var loginOptions = []connector.Option{
	{Key: "username", Description: "The user."},
	{Key: "password", Secret: true, Description: "The user's password."},
}

func (d *definition) readJDBC(k *keys) {
	c := jdbc.Config{URL: k.String("url"), User: k.String("username"), Password: k.String("password")}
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
	load := target.TLS(k.Options)
	if load == nil {
		return nil
	}
	return &http.Client{Transport: tlsTransport(sync.OnceValues(func() (http.RoundTripper, error) {
		config, err := load()
		if err != nil {
			return nil, err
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

var clickHouseSpec = connectorSpec{
	name: "clickhouse", title: "ClickHouse", kind: target.Mirror, read: (*definition).readClickHouse,
	description: "Writes [tables of ClickHouse](../connectors/pipeline-sinks.md#clickhouse).",
	options: slices.Concat([]connector.Option{
		{Key: "url", Required: true, Description: "URL of the server's HTTP interface."},
		{Key: "database-name", Description: "The database that gets `weir_pipelines`. The default is `default`."},
	}, loginOptions, connector.TLSOptions),
}

func (d *definition) readClickHouse(k *keys) {
	server, err := clickhouse.Tables(clickhouse.Server{
		URL: k.String("url"), Database: k.String("database-name"), User: k.String("username"), Password: k.String("password"),
		Client: readTLS(k),
	})
	d.setStore(k, "url", server, err)
}

var elasticsearchSpec = connectorSpec{
	name: "elasticsearch", title: "Elasticsearch", kind: target.Mirror, read: (*definition).readElasticsearch,
	description: "Writes [indexes of Elasticsearch or OpenSearch](../connectors/pipeline-sinks.md#elasticsearch).",
	options: slices.Concat([]connector.Option{
		{Key: "hosts", Required: true, Description: "List of the URLs of nodes."},
		{Key: "api-key", Secret: true, Description: "An API key, in place of a user."},
		advised(choice("version", "The server's major version. All are written alike.", "7", "8", "9"), "the sink writes no mapping types"),
		{Key: "batch.size.max", Type: connector.Int, Default: "500", Description: "Most documents in one request; 0 for no limit."},
		{Key: "batch.size.max.bytes", Type: connector.Int, Default: "5242880", Description: "Most bytes in one request; 0 for no limit."},
		{Key: "record.size.max.bytes", Type: connector.Int, Default: "10485760", Description: "Most bytes in a document; 0 for no limit."},
	}, loginOptions, connector.TLSOptions,
		connector.IgnoredBecause("documents are written when their checkpoint completes, one request at a time",
			"inflight.requests.max", "buffered.requests.max", "buffer.time.max.ms"),
		connector.IgnoredBecause("no index is sharded", "sharding.suffix.separator"),
		connector.RefusedBecause("a delete or an update would not find the index of its document", "sharding.suffix.key"),
	),
}

func (d *definition) readElasticsearch(k *keys) {
	cluster := elasticsearch.Cluster{User: k.String("username"), Password: k.String("password"), APIKey: k.String("api-key")}
	cluster.Client = readTLS(k)
	scheme := "http://"
	if cluster.Client != nil {
		scheme = "https://"
	}
	for _, host := range connector.Split(strings.ReplaceAll(k.String("hosts"), ";", ","), ",") {
		if !strings.Contains(host, "://") {
			host = scheme + host
		}
		cluster.Hosts = append(cluster.Hosts, host)
	}
	limit := func(key string) int { return cmp.Or(int(k.Int(key)), math.MaxInt32) }
	k.String("version") // the declaration checks it
	batching := elasticsearch.Batching{MaxActions: limit("batch.size.max"), MaxBytes: limit("batch.size.max.bytes")}
	server, err := elasticsearch.Tables(cluster, batching, limit("record.size.max.bytes"))
	d.setStore(k, "hosts", server, err)
}
