package engine

import (
	"errors"
	"io"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/actors/dataplane"
	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
)

// exchange is the data plane as the actors see it: actors.Exchange. It finds the data address of a node by gossip.
type exchange struct {
	pool   *dataplane.Pool
	router *dataplane.Router
	// dataAddress is Engine.dataAddress.
	dataAddress func(member string) (string, bool)
}

// Open implements actors.Exchange.
func (x *exchange) Open(node actors.Ref, id actors.ChannelID, edge *jobgraph.JobEdge, ev actors.ChannelEvents) (actors.Link, error) {
	address, _ := x.dataAddress(node.ID) // the pool waits for an address that is not known yet
	at := dataplane.Open{To: dataplane.Address{Job: id.Job, Attempt: id.Attempt, Subtask: id.To}, Lane: id.Lane}
	c, err := x.pool.Open(dataplane.Peer{Address: address, Member: node.ID}, at, edge.Record.Batches, producer{ev})
	if err != nil {
		return nil, err
	}
	return link{c}, nil
}

// Serve implements actors.Exchange.
func (x *exchange) Serve(job flow.JobID, a flow.Attempt, to flow.SubtaskID, edges []*jobgraph.JobEdge, window int,
	deliver func(*flow.Frame), broken func(int, error)) (io.Closer, error) {
	lanes := make([]dataplane.Lane, len(edges))
	for i, e := range edges {
		if e == nil {
			continue
		}
		if e.Record.Batches == nil {
			return nil, errors.New("its records cannot be sent between processes")
		}
		lanes[i] = dataplane.Lane{Codec: e.Record.Batches, Credit: window}
	}
	end, err := x.router.Register(dataplane.Address{Job: job, Attempt: a, Subtask: to}, lanes, consumer{deliver, broken})
	if err != nil {
		return nil, err
	}
	return endpoint{end}, nil
}

// producer is dataplane.LimitedProducer.
type producer struct{ events actors.ChannelEvents }

func (p producer) Grant(n int) { p.events.Credit(n) }

func (p producer) Limit(rows, frames int) { p.events.Limit(rows, frames) }

func (p producer) Fail(err error) { p.events.Broken(err) }

// link is actors.Link.
type link struct{ *dataplane.Channel }

// Close implements io.Closer.
func (l link) Close() error {
	l.Channel.Close()
	return nil
}

// consumer is dataplane.Consumer.
type consumer struct {
	deliver func(*flow.Frame)
	broken  func(lane int, err error)
}

func (c consumer) Deliver(f *flow.Frame) { c.deliver(f) }

func (c consumer) Fail(lane int, err error) {
	if errors.Is(err, codec.ErrRecord) { // the job's own codec has failed, and will do so at the next attempt
		err = &operators.Failed{Err: err}
	}
	c.broken(lane, err)
}

// endpoint is io.Closer.
type endpoint struct{ *dataplane.Endpoint }

// Close implements io.Closer.
func (e endpoint) Close() error {
	e.Endpoint.Close()
	return nil
}
