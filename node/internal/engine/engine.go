package engine

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/actors/control"
	"github.com/weirstream/weir/actors/dataplane"
	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/internal/cores"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/internal/queries"
	"github.com/weirstream/weir/node/tlsfiles"
)

// Engine is the actors of a process and their transports. New, OpenData and Start are called in this order.
type Engine struct {
	*proc.Scope
	Env  *actors.Env
	Post *control.Client
	Cold *ColdState
	Pool *dataplane.Pool   // from OpenData on
	Data *dataplane.Server // likewise
	Root *actors.Node      // from Start on

	Queries *queries.Supervisor

	tls     *tlsfiles.Files // nil without certificates
	peers   Directory
	workers sync.Map // the control addresses of worker processes that were written to
}

// Directory knows the other nodes. Any goroutine may call it.
type Directory interface {
	// TaskManagers is actors.Env.Members.
	TaskManagers() []actors.Ref
	// Member finds a live member by its name.
	Member(name string) (cluster.Member, bool)
	// Refused is told of a control address at which nobody listens any more.
	Refused(address string)
}

// NoPeers is the Directory of a worker process, which does not gossip.
type NoPeers struct{}

func (NoPeers) TaskManagers() []actors.Ref           { return nil }
func (NoPeers) Member(string) (cluster.Member, bool) { return cluster.Member{}, false }
func (NoPeers) Refused(string)                       {}

// WorkerData stands between the name of a worker process and where it takes channels: gossip does not know it.
const WorkerData = "@"

// New opens the control port, and fills in the fields of env that nodes and worker processes have in common.
func New(scope *proc.Scope, env *actors.Env, storage *proc.Storage, files *tlsfiles.Files, peers Directory) (*Engine, error) {
	e, set := &Engine{Scope: scope, Env: env, tls: files, peers: peers}, scope.Set
	server, client := e.internalTLS()
	o := control.Options{
		Cluster: e.ClusterID, Member: e.Name, Protocol: actors.Protocol, Log: cluster.Quiet(e.Log, e.Clock),
		HelloTimeout: set.HandshakeTimeout, ServerTLS: server, ClientTLS: client, Refused: peers.Refused, Passing: e.isWorker,
		WriteTimeout: set.ControlTimeout, Network: e.Network,
	}
	ln, at, err := proc.Listen(e.Network, "control", set.Control)
	if err != nil {
		return nil, err
	}
	e.Post = control.NewClient(o)
	e.Closing(e.Post.Close)
	env.System = actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }))
	env.Dispatcher, env.Workers, env.Go = actors.Goroutines{}, actors.NewWorkers(e.Clock), e.Errands.Go
	if env.Worker == nil { // a worker process sets its threads by its slots
		env.Workers.BorrowThreads(cores.Borrow)
	}
	env.Clock, env.Log, env.Store, env.Stats, env.Jobs = e.Clock, e.Log, storage.Store, actors.NewStats(), actors.NewJobs()
	env.Placement, env.Debloat, env.Members = set.Placement(), set.Debloat.Config(), peers.TaskManagers
	env.Heartbeat, env.Lease, env.CancelTimeout = set.HeartbeatInterval, set.HeartbeatTimeout, set.CancelTimeout
	env.Fence, env.Headroom = e.MustEnd, proc.Headroom
	env.Join(e, at)
	receiver := control.NewServer(ln, o, env.Deliver)
	e.Closing(func() { receiver.Close() }) // the process is ending
	if e.Cold, err = openColdState(scope, env, storage.Keys); err != nil {
		return e, err
	}
	e.Queries = e.newQueries(storage.Keys != nil)
	return e, nil
}

// internalTLS are the makers of TLS configurations between nodes; nil for plain TCP.
func (e *Engine) internalTLS() (server, client func() (*tls.Config, error)) {
	if e.tls == nil || !e.Set.TLS.Internal {
		return nil, nil
	}
	return func() (*tls.Config, error) { return e.tls.Server(), nil }, func() (*tls.Config, error) { return e.tls.Client(), nil }
}

// Send implements actors.Network. It remembers where worker processes are, because their end is expected.
func (e *Engine) Send(address, id string, message []byte) {
	if strings.Contains(id, WorkerData) {
		e.workers.Store(address, true)
	}
	e.Post.Send(address, id, message)
}

// isWorker reports whether a worker process is, or was, at a control address.
func (e *Engine) isWorker(address string) bool {
	_, is := e.workers.Load(address)
	return is
}

// OpenData serves the data plane on ln, which it closes.
func (e *Engine) OpenData(ln net.Listener) error {
	server, client := e.internalTLS()
	o := dataplane.Options{
		Cluster: e.ClusterID, Member: e.Name, Clock: e.Clock, Log: cluster.Quiet(e.Log, e.Clock), ServerTLS: server, ClientTLS: client,
		Limits: dataplane.Limits{HelloTimeout: e.Set.HandshakeTimeout, DeadAfter: e.Set.DataTimeout}, Network: e.Network,
		Locate: e.dataAddress,
	}
	var err error
	router := dataplane.NewRouter(e.Clock)
	if e.Data, err = dataplane.NewServer(ln, o, router); err != nil {
		return errors.Join(err, ln.Close())
	}
	e.Closing(func() { e.Data.Close() })                                  // the process is ending
	o.Limits.HelloTimeout = max(o.Limits.HelloTimeout, e.Set.DataTimeout) // the node that is called may be paused
	if e.Pool, err = dataplane.NewPool(o); err != nil {
		return err
	}
	e.Closing(e.Pool.Close)
	e.Env.Exchange = &exchange{pool: e.Pool, router: router, dataAddress: e.dataAddress}
	return nil
}

// dataAddress finds where a member or a worker process takes channels.
func (e *Engine) dataAddress(name string) (address string, known bool) {
	if _, at, worker := strings.Cut(name, WorkerData); worker {
		return at, true
	}
	m, _ := e.peers.Member(name) // an unknown member has no address
	return m.Data, m.Data != ""
}

// ControlAddress is where other processes send messages.
func (e *Engine) ControlAddress() string { return e.Env.System.Address() }

// DataAddress is where other processes open channels.
func (e *Engine) DataAddress() string { return proc.Advertised(e.Set.Data, e.Data.Addr()) }

// Exchanged is how many bytes went over the connections for records that are open now.
func (e *Engine) Exchanged() (sent, received int64) {
	for _, c := range append(e.Pool.Connections(), e.Data.Connections()...) {
		sent, received = sent+c.SentBytes, received+c.ReceivedBytes
	}
	return sent, received
}

// Start starts the root actor, the TaskManager if the process has that role, and the sweeper of local copies.
func (e *Engine) Start() (err error) {
	tms := 0
	if e.Set.Roles.Has(cluster.TaskManager) {
		tms = 1
	}
	if e.Root, err = actors.StartNode(e.Env, e.Name, tms, e.Set.Slots); err != nil {
		return err
	}
	e.Closing(func() {
		if err := e.Root.Shutdown(); err != nil {
			e.Log.Warn("actors have not stopped in time", "error", err)
			return
		}
		e.finishErrands()
	})
	e.SetSupervisor(e.Root)
	e.Root.Supervise(e.Ctx, e.Cold.copiesSweeper(e.Log))
	return nil
}

// errandGrace is how long uploads that have begun may go on when the process ends. What they leave unfinished is swept
// up.
const errandGrace = 2 * time.Second

// finishErrands waits until nothing that actors have begun writes to the store any more.
func (e *Engine) finishErrands() {
	select {
	case <-e.Errands.Idle():
	case <-time.After(errandGrace):
		e.Log.Warn("abandoning unfinished uploads")
	}
}
