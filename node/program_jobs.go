package node

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
)

// wiringTime bounds what a program may take to make the graph of a job: it may look for files, or ask servers.
const wiringTime = 20 * time.Second

// maxWiring, in bytes, of a graph that is not compressed.
const maxWiring = 64 << 20

// askWiring has the program make the graph of a job, for its record.
func (p *process) askWiring(id flow.JobID, c actors.Code) ([]byte, error) {
	m, release := p.host.use(id)
	defer release()
	ctx, cancel := context.WithTimeout(p.ctx, wiringTime)
	defer cancel()
	var w jobgraph.Wiring
	if err := p.host.ask(ctx, m, id, c.Program, callWiring, c, &w); err != nil {
		return nil, fmt.Errorf("in the program: %w", err)
	}
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	if err := json.NewEncoder(z).Encode(w); err != nil {
		return nil, err
	}
	err := z.Close()
	return b.Bytes(), err
}

// graphFor makes the graph of a job that may be a program's: then it has no code, and its enumerators are in a process of the program.
func (p *process) graphFor(id flow.JobID, c actors.Code, wiring []byte) (*jobgraph.JobGraph, error) {
	if c.Program == "" {
		return p.graph(c)
	}
	z, err := gzip.NewReader(bytes.NewReader(wiring))
	if err != nil {
		return nil, fmt.Errorf("job %s: its graph: %w", id, err)
	}
	var w jobgraph.Wiring
	if err := json.NewDecoder(io.LimitReader(z, maxWiring)).Decode(&w); err != nil {
		return nil, fmt.Errorf("job %s: its graph: %w", id, err)
	}
	g, err := w.Graph(func(uid string, a connectors.Assignment) (connectors.Enumerator, error) {
		return p.host.enumerator(id, c, uid, a)
	})
	if err != nil {
		return nil, err
	}
	for i, n := range w.Nodes {
		if n.CleansUp {
			g.Nodes[i].CleanUp = p.host.cleanUp(c)
		}
	}
	return jobOf(g, c)
}

// planOf makes the graph of a job that nobody has started.
func (p *process) planOf(c actors.Code) (*jobgraph.JobGraph, error) {
	if c.Program == "" {
		return p.graph(c)
	}
	id := flow.JobID("plan-" + cluster.NewIncarnation())
	wiring, err := p.askWiring(id, c)
	if err != nil {
		return nil, err
	}
	return p.graphFor(id, c, wiring)
}
