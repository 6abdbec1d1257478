package api

import (
	"context"
	"sync"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node/internal/engine"
	"github.com/weirstream/weir/node/internal/host"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/node/internal/observe"
	"github.com/weirstream/weir/node/internal/peers"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/internal/queries"
	"github.com/weirstream/weir/node/logring"
	"github.com/weirstream/weir/web"
)

// Parts are the parts of a node that its API uses.
type Parts struct {
	Engine     *engine.Engine
	Storage    *proc.Storage
	Dir        *cluster.DataDir
	Ring       *logring.Ring
	Peers      *peers.Peers
	Host       *host.Host
	Access     *Access
	Monitor    *observe.Monitor
	Actors     *observe.ActorTree
	Recorder   *observe.Recorder
	Disks      *observe.DiskWatch
	Metadata   *leader.Metadata
	Loader     *leader.Loader
	Dispatcher *leader.Dispatcher
	Changes    *leader.Changes
	Autoscaler *leader.Autoscaler
	Sweeper    *leader.Sweeper
	Owners     *leader.Owners
	Live       *leader.LiveSettings
	// Retired gets a token when the node is told to leave the cluster.
	Retired chan<- struct{}
}

// API is web.Cluster without SQL. Its methods are those of the handlers.
type API struct {
	*proc.Scope
	Access  *Access
	Storage *proc.Storage
	Queries *queries.Supervisor
	// Supervise starts a service of the node, and Wake has one take its next step now.
	Supervise func(context.Context, actors.Service)
	Wake      func(service string)

	*members
	*jobs
	*commands
	*changes
	*submissions
	*stored
	*owners
	*pipelines
	*telemetry
	*health

	extend   sync.Once
	extended web.Cluster
}

// Package web finds these by type assertions, so a missing method would only show as a missing route.
var _ interface {
	web.Cluster
	web.Backups
	web.Catalog
	web.Changer
	web.CheckpointVerifier
	web.DiskWatcher
	web.PeerDiskWatcher
	web.ElectionWatcher
	web.HealthWatcher
	web.KeptCheckpoints
	web.LiveSettings
	web.LossHistory
	web.MBeans
	web.Owners
	web.Pipelines
	web.RescaleHistory
	web.SavepointRemover
	web.Scaler
	web.Seats
	web.StateReader
	web.Warner
} = (*API)(nil)

// New returns the API of a node.
func New(scope *proc.Scope, p Parts) *API {
	env, meta := p.Engine.Env, p.Metadata
	a := &API{
		Scope: scope, Access: p.Access, Storage: p.Storage, Supervise: p.Engine.Root.Supervise, Queries: p.Engine.Queries,
		Wake: p.Engine.Root.Wake,
		members: &members{
			Scope: scope, meta: meta, peers: p.Peers, credentials: p.Access.Credentials, dir: p.Dir, env: env, retired: p.Retired,
		},
		jobs: &jobs{
			Scope: scope, meta: meta, dispatcher: p.Dispatcher, autoscaler: p.Autoscaler, events: p.Monitor.Events, peers: p.Peers, env: env,
		},
		commands: &commands{meta: meta, dispatcher: p.Dispatcher, autoscaler: p.Autoscaler, live: p.Live, storage: p.Storage},
		submissions: &submissions{
			Scope: scope, meta: meta, loader: p.Loader, dispatcher: p.Dispatcher, sweeper: p.Sweeper, host: p.Host, access: p.Access, env: env,
		},
		stored: &stored{Scope: scope, meta: meta, storage: p.Storage, owners: p.Owners},
	}
	a.changes = &changes{api: a, meta: meta, runner: p.Changes}
	a.owners = p.Access.owners
	a.owners.api, a.jobs.ownerOfJob, a.jobs.tableOfJob = a, a.owners.ownerOfJob, a.owners.tableOfJob
	p.Changes.Tables = func() leader.TableChanger {
		if tables := a.tableChanger(); tables != nil {
			return ownedTables{tables, a.owners}
		}
		return nil
	}
	a.pipelines = newPipelines(scope, a.commands)
	a.jobs.pipelines = a.pipelines
	a.health = &health{api: a}
	a.telemetry = &telemetry{
		Scope: scope, ActorTree: p.Actors, Monitor: p.Monitor, Recorder: p.Recorder, DiskWatch: p.Disks, meta: meta, ring: p.Ring,
		metrics: observe.NewMetrics(p.Engine, p.Monitor, p.Disks, a),
	}
	if scope.Set.Roles.Has(cluster.JobManager) {
		scope.StartLoop(proc.Loop{Name: "pipeline-status", Run: a.watchPipelines})
		scope.StartLoop(proc.Loop{Name: "job-health", Run: a.watchHealth})
		probe := &prober{health: a.health, slots: map[flow.JobID][]*slotProbe{}}
		scope.StartLoop(proc.Loop{Name: "source-probe", Run: probe.run})
	}
	return a
}
