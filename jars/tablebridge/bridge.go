package tablebridge

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/jars"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/sql/worker"
)

func init() { jars.PlanQuery = planQuery }

// InOwnJVM returns the Config.Jars of a session that starts a JVM when it needs one. allow checks the right to run
// jars, and progress is that of jars.StartDialog. Both may be nil.
func InOwnJVM(allow func() error, progress io.Writer) func(session.JarEnv) session.Jars {
	return func(env session.JarEnv) session.Jars {
		b := newBridge(env)
		b.allow, b.own = allow, &ownJVM{progress: progress}
		return b
	}
}

// InProgram returns the Config.Jars for the table environments of a Java program.
func InProgram(d *jars.Dialog) func(session.JarEnv) session.Jars {
	return func(env session.JarEnv) session.Jars {
		b := newBridge(env)
		b.dialog = d
		return b
	}
}

// bridge implements session.Jars.
type bridge struct {
	env    session.JarEnv
	allow  func() error
	own    *ownJVM // nil in a Java program, and on a node
	dialog *jars.Dialog
	stored bool // known is that of a job, and there is no JVM (I1)
	// catalogs has the options of those that were opened, by name.
	catalogs map[string]map[string]string

	// These belong to the current statement.
	ctx     context.Context // nil between statements
	allowed bool
	known   map[string]*abilities // by a digest of the question
	ports   map[*jobgraph.Node]*port
}

func newBridge(env session.JarEnv) *bridge {
	b := &bridge{env: env, catalogs: map[string]map[string]string{}}
	b.Begin(context.Background())
	b.End()
	return b
}

func (b *bridge) Begin(ctx context.Context) {
	if !b.stored {
		b.ctx, b.allowed, b.known, b.ports = ctx, b.allow == nil, map[string]*abilities{}, map[*jobgraph.Node]*port{}
	}
}

func (b *bridge) End() { b.ctx = nil }

// describeTime limits a question between statements, which nobody can cancel. It may include the download of the SDK.
const describeTime = 10 * time.Minute

// hasJars reports whether there may be a JVM to ask.
func (b *bridge) hasJars() bool { return b.own == nil || len(b.env.Paths()) > 0 }

// question is a JSON object whose member op names a case of SqlConnectors.java.
type question map[string]any

// ask decodes the answer into answer, unless that is nil.
func (b *bridge) ask(q question, answer any) (err error) {
	if b.stored {
		return errors.New("the plan of the job does not describe this table: submit the job again, with the executable of the nodes")
	}
	if !b.allowed { // I3
		if err := b.allow(); err != nil {
			return err
		}
		b.allowed = true
	}
	paths, missing := b.paths()
	if b.own != nil && len(paths) == 0 {
		return fmt.Errorf("it is not built into Weir, and needs ADD JAR%s", missing)
	} else if b.own != nil {
		if b.dialog, err = b.own.acquire(paths, b.env.Settings()); err != nil {
			return err
		}
	}
	ctx := b.ctx
	if ctx == nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.Background(), describeTime)
		defer cancel()
	}
	q["jars"], q["settings"] = paths, b.env.Settings()
	text, err := b.dialog.Ask(ctx, q)
	if b.own != nil {
		b.own.release(err != nil)
	}
	reply := struct {
		Answer any
		Error  string
	}{Answer: answer}
	if err == nil {
		err = json.Unmarshal(text, &reply)
	}
	if reply.Error != "" {
		return errors.New(secret.Scrub(reply.Error) + missing)
	}
	return err
}

// paths returns the jars that exist, and a remark on the others. Scripts for Flink also list Weir's connectors.
func (b *bridge) paths() (found []string, missing string) {
	for _, path := range b.env.Paths() {
		absolute, err := filepath.Abs(path)
		if err == nil {
			_, err = os.Stat(absolute)
		}
		if err != nil {
			missing += "; there is no local file " + secret.Scrub(path)
		} else if !slices.Contains(found, absolute) {
			found = append(found, absolute)
		}
	}
	return found, missing
}

// optionsOf refuses references to secrets, whose values would be stored with the serialized operators.
func optionsOf(all []ast.Option) (map[string]string, error) {
	options := map[string]string{}
	for _, o := range all {
		if options[o.Key] = o.Value; secret.HasReference(o.Value) {
			return nil, fmt.Errorf("option '%s': the connector of a jar cannot take a reference to a secret, because its operators are stored "+
				"with their values; let it read its credentials on the nodes", o.Key)
		}
	}
	return options, nil
}

func (b *bridge) batch() bool {
	return strings.EqualFold(b.env.Settings()["execution.runtime-mode"], "batch")
}

func (b *bridge) Uses(j session.Job) bool {
	return !b.stored && slices.ContainsFunc(j.Graph.Graph().Nodes, func(n *jobgraph.Node) bool { return b.ports[n] != nil })
}

// portsOf numbers the ports and the lookups of a graph.
func (b *bridge) portsOf(g *jobgraph.Graph) (q jars.PlannedQuery, ports, lookups []*port) {
	q.Graph = g
	for _, n := range g.Nodes {
		switch p := b.ports[n]; {
		case p == nil:
		case p.Keys != nil:
			q.Lookups, lookups = append(q.Lookups, &p.function), append(lookups, p)
		default:
			q.Ports, ports = append(q.Ports, jars.Port{Node: n, Output: p.Output, Changes: p.Changes, Bounded: p.bounded}), append(ports, p)
		}
	}
	return q, ports, lookups
}

// storedTables is jars.Query.Tables.
type storedTables struct {
	Abilities map[string]*abilities `json:"abilities"`
	// Layout is a digest of the columns of all ports. The JVM's operators were built for them.
	Layout string `json:"layout"`
}

func layoutOf(ports, lookups []*port) string {
	var all []any
	for _, p := range slices.Concat(ports, lookups) {
		all = append(all, p.Table.Path, p.Columns, p.Keys)
	}
	return digest(all)
}

func (b *bridge) Complete(j *session.Job, attach bool) error {
	own, ports, lookups := b.portsOf(j.Graph.Graph())
	tables, err := json.Marshal(storedTables{b.known, layoutOf(ports, lookups)})
	if err != nil {
		return err
	}
	query := jars.Query{Script: j.Script, Tables: tables, Own: !attach}
	for _, f := range j.Files {
		query.Files = append(query.Files, jars.File{Path: worker.JarPaths([]string{f.Path}, nil)[0], Digest: f.Digest, Size: f.Size})
	}
	var planned json.RawMessage
	q := question{"op": "plan", "name": j.Name, "query": query, "ports": ports, "lookups": lookups}
	if err := b.ask(q, &planned); err != nil || attach {
		return err
	}
	job, err := b.dialog.Job(planned)
	if err != nil {
		return err
	}
	if j.Graph, err = job.BuildWith(own); err != nil {
		return err
	}
	for _, f := range job.Files {
		if !slices.ContainsFunc(j.Files, func(known worker.File) bool { return known.Digest == f.Digest }) {
			j.Files = append(j.Files, worker.File{Path: f.Path, Digest: f.Digest, Size: f.Size, Content: f.Content})
		}
	}
	j.Jar, j.Bounded = &session.JarJob{Plan: job.Plan, Settings: job.Settings}, j.Graph.Graph().Bounded()
	j.Older, j.Oldest = nil, nil
	j.Used = slices.Concat(j.Used, jvmSettings(), []string{"pipeline.jars"})
	return nil
}

func planQuery(q jars.Query, planText string) (jars.PlannedQuery, error) {
	var tables storedTables
	if err := json.Unmarshal(q.Tables, &tables); err != nil {
		return jars.PlannedQuery{}, fmt.Errorf("cannot parse the tables in the plan of a jar: %w", err)
	}
	var b *bridge
	job, err := session.ReplayInJar(q.Script, planText, func(env session.JarEnv) session.Jars {
		b = newBridge(env)
		b.stored, b.known = true, tables.Abilities
		return b
	})
	if err != nil {
		return jars.PlannedQuery{}, err
	}
	planned, ports, lookups := b.portsOf(job.Graph())
	if layoutOf(ports, lookups) != tables.Layout {
		return planned, errors.New("the job's SQL needs other columns than its jar provides: submit it again, with the executable of the nodes")
	}
	return planned, nil
}
