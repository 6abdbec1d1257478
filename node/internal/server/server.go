package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/internal/cores"
	"github.com/weirstream/weir/internal/network"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/node/internal/api"
	"github.com/weirstream/weir/node/internal/engine"
	"github.com/weirstream/weir/node/internal/host"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/node/internal/observe"
	"github.com/weirstream/weir/node/internal/peers"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/logring"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/node/version"
	"github.com/weirstream/weir/timeservice"
	"github.com/weirstream/weir/web"
)

// Server is a running node: everything that `node start` runs. Close ends it.
type Server struct {
	*proc.Scope
	Dir         *cluster.DataDir
	Credentials *proc.Credentials
	Storage     *proc.Storage
	Admission   *leader.Admission
	Peers       *peers.Peers
	Engine      *engine.Engine
	Monitor     *observe.Monitor
	Host        *host.Host
	Metadata    *leader.Metadata
	Sweeper     *leader.Sweeper
	API         *api.API
	// Retired has a token when the node was told to leave the cluster.
	Retired chan struct{}

	founds      bool // this start makes a cluster of this node alone
	ownsProcess bool // the node may change what the whole process shares
	crashes     *crashWatch
	workers     *host.Workers
	terms       *leader.Terms
	owners      *leader.Owners
	live        *leader.LiveSettings
	services    []actors.Service // of a jobmanager
	http        *web.Server
}

// Start starts a node. If a part fails, it closes those that it has started.
func Start(clock timeservice.Clock, set *settings.Settings, jobs []registry.Job, log *slog.Logger, ring *logring.Ring) (*Server, error) {
	return StartOn(Machine{Clock: clock, Network: network.System{}}, set, jobs, log, ring)
}

// Machine holds the clock and the network of a node, which tests replace.
type Machine struct {
	Clock timeservice.Clock
	// Network carries all traffic between nodes, and has the ports for clients. Worker processes and connectors use that of
	// the operating system.
	Network network.Network

	ownsProcess bool
}

// StartOn is Start on a given machine.
func StartOn(m Machine, set *settings.Settings, jobs []registry.Job, log *slog.Logger, ring *logring.Ring) (*Server, error) {
	if err := exportKerberos(set); err != nil {
		return nil, err
	}
	useVault(set)
	dir, err := cluster.OpenDataDir(set.DataDir, version.Release())
	if err != nil {
		return nil, err
	}
	founds, err := checkRaftLog(dir, set, log)
	if err != nil {
		return nil, errors.Join(err, dir.Close())
	}
	name := cluster.MemberName(set.Roles, dir.NodeID(), cluster.NewIncarnation())
	s := &Server{
		Scope: proc.NewScope(name, "", set, log.With("member", name), m.Clock),
		Dir:   dir, Retired: make(chan struct{}, 1), founds: founds, ownsProcess: m.ownsProcess, workers: new(host.Workers),
	}
	s.Network = m.Network
	s.Closing(func() { dir.Close() }) // it only releases the lock
	if err := s.open(jobs, ring); err != nil {
		s.Close()
		return nil, proc.WithPortKey(err)
	}
	return s, nil
}

// open makes the parts from below. The HTTP port opens before the node joins, so that a mistake in its settings does
// not disturb the cluster. A client that connects early waits until there is something to answer.
func (s *Server) open(jobs []registry.Job, ring *logring.Ring) error {
	if err := s.openDisks(); err != nil {
		return err
	}
	if err := s.openEngine(jobs); err != nil {
		return err
	}
	ln, at, err := proc.Listen(s.Network, "HTTP", s.Set.HTTP)
	if err != nil {
		return err
	}
	s.Closing(func() { _ = ln.Close() }) // its service has done so, if it was served
	s.assemble(at, ring)
	for _, step := range []func() error{s.openHTTP, s.confineFiles, s.join} {
		if err := step(); err != nil {
			return err
		}
	}
	s.serveHTTP(ln)
	if s.Set.Roles.Has(cluster.JobManager) {
		s.StartLoop(proc.Loop{Name: "settings", Run: s.live.FollowRecords})
	} else {
		s.StartLoop(proc.Loop{Name: "settings", Run: func(ctx context.Context) { s.live.FollowLeader(ctx, s.http.OverridesAt) }})
	}
	if err := s.announce(); err != nil {
		return err
	}
	return s.API.OpenGateway()
}

// openDisks reads the data directory, and opens the checkpoint store.
func (s *Server) openDisks() (err error) {
	id := s.Set.ClusterID
	if own := s.Dir.ClusterID(); own != "" {
		if id != "" && id != own {
			return fmt.Errorf("data directory %s belongs to cluster %s, and weir.cluster.id is %s: correct the id, or use a different "+
				"weir.node.data-dir", s.Set.DataDir, own, id)
		}
		id = own
	}
	if id == "" && s.founds { // two clusters that meet while they are made must not take each other's id
		id = cluster.NewID()
	}
	s.SetClusterID(id)
	if s.Credentials, err = proc.OpenCredentials(s.Scope, s.Dir); err != nil {
		return err
	}
	if s.Storage, err = proc.OpenStorage(s.Scope); err != nil {
		return err
	}
	return s.Storage.CheckKeys()
}

// openEngine starts the actors, after the parts that they call.
func (s *Server) openEngine(jobs []registry.Job) (err error) {
	nodeID := s.Dir.NodeID()
	s.Admission, s.Peers = leader.NewAdmission(s.Storage, nodeID), peers.New(s.Scope, s.Credentials, s.Dir, jobs)
	if err := s.Peers.Prepare(); err != nil {
		return err
	}
	s.Admission.Mark()
	env := &actors.Env{
		Graph: func(c actors.Code) (*jobgraph.JobGraph, error) { return s.Host.AcceptedGraph(s.API.Runnable(jobs), c) },
		Build: proc.Build(), Dir: workingDir(), Admit: s.Admission.Admit, Overtaking: cores.AddSpare,
	}
	s.Monitor = observe.NewMonitor(s.Scope, env, s.workers)
	if s.Engine, err = engine.New(s.Scope, env, s.Storage, s.Credentials.TLS, s.Peers); err != nil {
		return err
	}
	cold, slots := s.Engine.Cold, s.Set.Slots
	if err := cold.RemoveLeftovers(s.Log); err != nil {
		return err
	}
	env.Lent = func(lent int) { cold.HoldSlots(slots - lent) }
	s.openMemoryGuard()
	s.openCrashWatch()
	data, _, err := proc.Listen(s.Network, "data", s.Set.Data)
	if err != nil {
		return err
	}
	if err := s.Engine.OpenData(data); err != nil {
		return err
	}
	s.Host = host.New(s.Scope, host.Config{
		Jobs: jobs, Storage: s.Storage, Workers: s.workers, Dir: s.Dir.Path(), Certificates: s.Credentials.Certificates,
		Control: s.Engine.ControlAddress(), Data: s.Engine.DataAddress(), Queries: s.Engine.Queries,
	})
	records := metadata.NewStore()
	s.Metadata = leader.NewMetadata(s.Scope, records, s.newSeat(records), s.Peers, s.Storage.Keys)
	s.owners = leader.NewOwners(s.Metadata, s.Storage, api.TableJobs)
	s.Sweeper = leader.NewSweeper(s.owners, s.Host)
	env.Programs, env.Fetch, env.Journal = s.Host, s.Host.Library.Copy, leader.NewJournal(s.Metadata, s.Sweeper, nodeID)
	env.Lost, env.Reserved = s.Metadata.RecordLost, s.Metadata.Reservations
	return s.Engine.Start()
}

func (s *Server) newSeat(records *metadata.Store) leader.Seat {
	if s.Set.Roles.Has(cluster.JobManager) {
		return leader.NewVoter(s.Scope, s.Dir, s.Credentials.TLS, records, s.Peers)
	}
	b := new(leader.Bystander)
	s.Engine.Env.Followed = b.Follow
	return b
}

// assemble makes the parts that use the actors. It starts nothing.
func (s *Server) assemble(httpAt string, ring *logring.Ring) {
	e, meta, disks := s.Engine, s.Metadata, &observe.DiskWatch{Scope: s.Scope}
	disks.Announce = func(full bool) { s.Peers.Update(func(m *cluster.Meta) { m.DiskFull = full }) }
	loader := leader.NewLoader(meta, s.Storage, s.Host)
	recovery := leader.NewRecovery(e, loader)
	s.terms, s.live = leader.NewTerms(e, meta, recovery, s.Dir), leader.NewLiveSettings(e, meta, s.Monitor)
	dispatcher := leader.NewDispatcher(e, recovery, s.Sweeper, s.live, s.Monitor.Events)
	autoscaler, changes := leader.NewAutoscaler(dispatcher), leader.NewChanges(dispatcher)
	if s.Set.Roles.Has(cluster.JobManager) {
		s.services = []actors.Service{autoscaler.Service(), recovery.Service(), s.Sweeper.Service(), changes.Service()}
	}
	tree := observe.NewActorTree(s.Scope, e.Env, s.workers, meta.Term)
	tree.Queries, e.Queries.FreeDisk = e.Queries, disks.FreeInDataDir
	s.API = api.New(s.Scope, api.Parts{
		Engine: e, Storage: s.Storage, Dir: s.Dir, Ring: ring, Peers: s.Peers, Host: s.Host,
		Access:  api.NewAccess(s.Credentials, meta, httpAt),
		Monitor: s.Monitor, Actors: tree,
		Recorder: observe.NewRecorder(s.Monitor, disks, meta.Records, meta.Term), Disks: disks,
		Metadata: meta, Loader: loader, Dispatcher: dispatcher, Autoscaler: autoscaler, Sweeper: s.Sweeper, Live: s.live, Retired: s.Retired,
		Owners: s.owners, Changes: changes,
	})
}

// join starts Raft and gossip, and what follows them.
func (s *Server) join() error {
	meta := cluster.Meta{NodeID: s.Dir.NodeID(), Control: s.Engine.ControlAddress(), Data: s.Engine.DataAddress(), HTTP: s.API.Access.Address}
	if err := s.Metadata.Seat.Open(meta.Control); err != nil {
		return err
	}
	meta.KnowsChanges = true
	s.Metadata.Seat.Describe(&meta)
	if err := s.Peers.Join(meta, s.Engine.Root); err != nil {
		return err
	}
	for _, service := range s.services {
		s.Engine.Root.Supervise(s.Ctx, service)
	}
	s.Go(s.terms.Run)
	s.StartLoop(proc.Loop{Name: "crash-guard", Run: s.crashes.run, Close: s.crashes.guard.Close})
	s.StartLoop(proc.Loop{Name: "history", Run: s.API.Recorder.Run})
	return s.Monitor.Reporters.StartForNode(s.API.Gather, s.http.ServeMetrics)
}

// announce writes down where the node is reached.
func (s *Server) announce() error {
	self := s.Peers.Gossip().Self()
	a := settings.Addresses{
		Name: s.Name, PID: os.Getpid(), Gossip: self.Gossip, Control: self.Control, Data: self.Data, HTTP: self.HTTP, Raft: self.Raft,
	}
	b, err := json.MarshalIndent(a, "", "  ")
	if err != nil {
		return err
	}
	path := filepath.Join(s.Dir.Path(), settings.AddressesFile)
	if err := os.WriteFile(path+".new", append(b, '\n'), 0o600); err != nil {
		return err
	}
	s.Closing(func() { _ = os.Remove(path) }) // the next start writes its own
	return os.Rename(path+".new", path)
}
