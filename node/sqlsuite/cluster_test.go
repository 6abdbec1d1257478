package sqlsuite

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/internal/server"
	"github.com/weirstream/weir/node/internal/sqlapi"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/node/sqlengine"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/timeservice"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

const nodes = 3

// testCluster is three nodes in this process, which all cases share. They talk over TCP, as separate processes do.
type testCluster struct {
	client                    *client.Client
	postgresPort, gatewayPort int
	names                     atomic.Int64 // of tables and jobs
}

// startCluster is called by the first subtest that needs a cluster, so it must not end t.
func startCluster(t *testing.T) (*testCluster, error) {
	ports, err := portblock.Reserve()
	if err != nil {
		return nil, err
	}
	t.Cleanup(ports.Release)
	c, dir := &testCluster{postgresPort: ports.First, gatewayPort: ports.First + 1}, t.TempDir()
	leader, err := startNode(t, dir, 0)
	if err != nil {
		return nil, err
	}
	worker := []string{"weir.node.roles=taskmanager", "weir.join=" + leader.Peers.Gossip().Self().Gossip}
	listeners := []string{fmt.Sprint("weir.postgres.port=", c.postgresPort), fmt.Sprint("sql-gateway.endpoint.rest.port=", c.gatewayPort)}
	for i, port := range listeners {
		if _, err := startNode(t, dir, i+1, append(worker, port)...); err != nil {
			return nil, err
		}
	}
	address := leader.Credentials.URL(leader.API.Cluster().(*sqlapi.Cluster).Access.Address)
	if c.client, err = client.New(client.Config{Addresses: []string{address}}); err != nil {
		return nil, err
	}
	t.Cleanup(c.client.Close)
	return c, nil
}

func startNode(t *testing.T, dir string, number int, define ...string) (*server.Server, error) {
	all := []string{
		"weir.node.data-dir=" + filepath.Join(dir, fmt.Sprint(number)), "execution.checkpointing.dir=" + filepath.Join(dir, "checkpoints"),
		fmt.Sprint("taskmanager.numberOfTaskSlots=", 2*concurrentCases), "taskmanager.load-balance.mode=SLOTS", "restart-strategy.type=none",
		"weir.gossip.rejoin-interval=100ms", "weir.leave.timeout=100ms", "heartbeat.timeout=2min",
	}
	for _, key := range proc.PortKeys {
		all = append(all, key+"=0")
	}
	set, err := settings.Read(settings.Sources{Define: append(all, define...)})
	if err != nil {
		return nil, err
	}
	log, ring := server.Logger(set, io.Discard)
	node, err := server.Start(timeservice.Wall{}, set, nil, log, ring)
	if err == nil {
		t.Cleanup(node.Close)
	}
	return node, err
}

// cluster returns the cluster when all its nodes have offered their slots.
func (r *run) cluster() *testCluster {
	c, err := r.suite.cluster()
	r.must(err)
	wait.Until(r.t, "the cluster has three nodes", func() bool {
		all, err := c.client.TaskManagers(r.ctx)
		return err == nil && len(all) == nodes
	})
	return c
}

func (c *testCluster) newName() string { return fmt.Sprint("result_", c.names.Add(1)) }

var permanent = regexp.MustCompile(`^CREATE (TABLE|VIEW)\b`)

// temporaryStatements keep the tables of a case out of the cluster's catalog, which all cases share.
func (r *run) temporaryStatements() (all []string) {
	for _, statement := range r.statements {
		all = append(all, permanent.ReplaceAllString(statement, "CREATE TEMPORARY $1"))
	}
	return all
}

// clusterSession is a client's session with parallelism 3. started gets the id of each job on the cluster.
func (r *run) clusterSession(c *testCluster, store catalog.Store, got *result, started *string) *session.Session {
	s := session.New(session.Config{
		Store: store, Engine: &sqlengine.Cluster{Client: c.client}, Output: into(got),
		Started: func(id string, query bool) {
			if !query {
				*started = id
			}
		},
	})
	r.must(s.Run(r.ctx, strings.Join(append(r.temporaryStatements(), set("parallelism.default", fmt.Sprint(nodes))), ";\n")))
	return s
}

// onThreeNodes inserts the rows into a sink with three subtasks. Other jobs may leave so many free slots on one node that
// this job gets only those. It then runs again.
func onThreeNodes(r *run) (*result, error) {
	const attempts = 5
	c := r.cluster()
	for range attempts {
		got, name, id := &result{unordered: true}, c.newName(), ""
		collected.Store(name, got)
		r.t.Cleanup(func() { collected.Delete(name) })
		s := r.clusterSession(c, catalog.NewMemory(), got, &id)
		if err := s.Run(r.ctx, "CREATE TABLE "+name+" WITH ('connector' = 'suite') AS\n"+r.query); err != nil {
			return nil, err
		}
		job, err := c.client.Job(r.ctx, id)
		r.must(err)
		if n := nodesOf(job); n > 1 {
			r.observe("the job ran on all three nodes", n == nodes)
			return got, nil
		}
	}
	r.fatalf("the job has run on a single node %d times", attempts)
	return nil, nil
}

func nodesOf(job web.Job) int {
	used := map[string]bool{}
	for _, v := range job.Vertices {
		for _, s := range v.Subtasks {
			used[s.TaskManager] = true
		}
	}
	delete(used, "")
	return len(used)
}

// asMaterializedTable reads the rows from the last checkpoint of the table's job, in a session without the query's tables.
func asMaterializedTable(r *run) (*result, error) {
	c := r.cluster()
	got, name, id, store := &result{unordered: true}, c.newName(), "", sqlengine.Catalog(r.ctx, c.client)
	s := r.clusterSession(c, store, got, &id)
	err := s.Run(r.ctx, "CREATE MATERIALIZED TABLE "+name+" FRESHNESS = INTERVAL '1' HOUR REFRESH_MODE = CONTINUOUS AS\n"+r.query)
	if err != nil {
		return nil, err
	}
	defer func() { r.must(s.Run(r.ctx, "DROP MATERIALIZED TABLE "+name)) }()
	e, err := s.Catalog.Materialized([]string{"default_catalog", "default_database", name})
	r.must(err)
	job, err := c.client.Await(r.ctx, e.Materialized.Job(), nil)
	r.must(err)
	if job.State != "FINISHED" {
		return nil, errors.New(job.Reason)
	}
	reader := session.New(session.Config{
		Store: store, Engine: &sqlengine.Cluster{Client: c.client}, Output: into(got),
		Settings: session.Settings{"table.local-time-zone": s.Settings["table.local-time-zone"]},
	})
	r.must(reader.Run(r.ctx, "SELECT * FROM "+name))
	return got, nil
}

// collected has the *result of each table of the connector 'suite', by the table's name.
var collected sync.Map

func init() {
	connector.Register(connector.Spec{
		Name: "suite", Description: "Collects the result of a case.",
		New: func(t *connector.Table) (connector.Connector, error) {
			return collector{name: t.Path[len(t.Path)-1], env: t.Env}, nil
		},
	})
}

// collector is the connector 'suite'.
type collector struct {
	name string
	env  connector.Env
	got  *result
}

func (collector) Scan() (*connector.Scan, error) { return nil, errors.ErrUnsupported }

func (c collector) Write(w connector.Write) (*connector.Sink, error) {
	if got, ok := collected.Load(c.name); ok { // the leader may plan a job again after its case has ended
		c.got = got.(*result)
		c.got.mu.Lock()
		defer c.got.mu.Unlock()
		if c.got.fields == nil {
			c.got.zone = c.env.Zone
			for _, column := range w.Columns {
				c.got.fields = append(c.got.fields, types.Field{Name: column.Name, Type: column.Type})
			}
		}
	}
	return &connector.Sink{Changelog: plan.Retracts, Sink: resultSink{c.got}, Parallelism: nodes}, nil
}

// resultSink is a sink and its writer.
type resultSink struct{ got *result }

func (resultSink) Check() error                                                     { return nil }
func (resultSink) Committer(connectors.WriterContext) (connectors.Committer, error) { return nil, nil }

func (s resultSink) Writer(connectors.WriterContext, [][]byte) (connectors.Writer[column.Batch], error) {
	return s, nil
}

func (s resultSink) Write(b *column.Batch, _ flow.Time) error        { return s.got.Rows(b) }
func (resultSink) Flush() error                                      { return nil }
func (resultSink) Prepare(flow.CheckpointID, bool) ([][]byte, error) { return nil, nil }
func (resultSink) Snapshot() ([][]byte, error)                       { return nil, nil }
func (resultSink) Close() error                                      { return nil }
