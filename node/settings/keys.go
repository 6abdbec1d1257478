package settings

import (
	"log/slog"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/state/disk"
)

// Key describes one setting, for documentation.
type Key struct {
	// Name is the key as written in files and after -D.
	Name string
	// Env is the environment variable.
	Env string
	// Group is the section of the documentation.
	Group string
	// Kind names the type of the values, and Allowed describes the valid ones.
	Kind, Allowed string
	// Default is the default value, or a description of it if it depends on other settings.
	Default string
	// Doc is a short description.
	Doc string
	// Live says that the setting can change without a restart.
	Live bool
}

// row is what keys are made of.
type row struct {
	name, group, doc string
	field            field
	derived          string // what the default is made of, in words; empty for a plain default
	quiet            bool   // wrong values may hold secrets, and are not printed
}

// Sanity bounds for durations: a value outside them probably has the wrong unit.
const (
	shortest = 10 * time.Millisecond
	longest  = day
)

const memoryKey = "weir.memory.size"

// minMemory, in bytes, is about what an idle node takes. With less, the garbage collector would never rest.
const minMemory = 64 << 20

// maxLogMemory, in bytes.
const maxLogMemory = 1 << 30

// maxExpect is how many jobmanagers can found a cluster: raft has at most nine.
const maxExpect = 9

// rows is the table of all keys, in the order in which people see them.
var rows = sync.OnceValue(func() []row {
	groups := []struct {
		name string
		rows []row
	}{
		{"Node", nodeRows()},
		{"Log", logRows()},
		{"Addresses", addressRows()},
		{"Security", securityRows()},
		{"Secrets, files and encryption at rest", secretRows()},
		{"Liveness", livenessRows()},
		{"Slots and scheduling", slotRows()},
		{"Memory guard", memoryGuardRows()},
		{"Queries", queryRows()},
		{"Latency", jobRows(jobconfig.LatencyGroup, latencyFields())},
		{"Data in flight", debloatRows()},
		{"Rescaling and autoscaling", jobRows(jobconfig.ScalingGroup, scalingFields())},
		{"Restarts", jobRows(jobconfig.RestartGroup, restartFields())},
		{"Checkpoints and state", jobRows(jobconfig.CheckpointGroup, checkpointFields())},
		{"Object storage", fileSystemRows()},
	}
	var all []row
	for _, g := range groups {
		for _, r := range g.rows {
			r.group = g.name
			all = append(all, r)
		}
	}
	return all
})

// rowOf is the row of a key, or nil.
func rowOf(name string) *row {
	all := rows()
	if i := slices.IndexFunc(all, func(r row) bool { return r.name == name }); i >= 0 {
		return &all[i]
	}
	return nil
}

// Keys lists all settings, in the order of their groups.
func Keys() []Key { return slices.Clone(allKeys()) }

// allKeys is computed once, because each SQL query looks through the keys.
var allKeys = sync.OnceValue(listKeys)

func listKeys() []Key {
	plain := defaults()
	var all []Key
	for _, r := range rows() {
		k := Key{Name: r.name, Env: envName(r.name), Group: r.group, Kind: r.field.kind, Allowed: r.field.allowed, Default: r.derived, Doc: r.doc}
		if k.Live = Live(r.name); k.Default == "" {
			k.Default = r.field.show(plain)
		}
		all = append(all, k)
	}
	return all
}

var underscores = strings.NewReplacer(".", "_", "-", "_")

// envName is the environment variable of a key.
func envName(key string) string {
	return envPrefix + strings.ToUpper(underscores.Replace(strings.TrimPrefix(key, "weir.")))
}

func nodeRows() []row {
	return []row{
		{name: "weir.cluster.id", doc: "ID of the cluster that this node belongs to. Nodes with a different ID are refused.",
			field: clusterID(func(s *Settings) *string { return &s.ClusterID }), derived: "that of the cluster that the node " +
				"joins or creates"},
		{name: "weir.node.roles", doc: "Roles of this node. Jobmanagers replicate the cluster's metadata and elect a leader; " +
			"taskmanagers run subtasks.",
			field: roles(func(s *Settings) *cluster.Roles { return &s.Roles })},
		{name: "weir.node.data-dir", doc: "Directory for the node's local data. Only one process can use it at a time.",
			field: path(func(s *Settings) *string { return &s.DataDir })},
		{name: "weir.join", doc: "Gossip addresses of one or more members of the cluster to join.",
			field: addresses(func(s *Settings) *[]string { return &s.Join }, DefaultGossipPort), derived: "none: the node forms " +
				"its own cluster"},
		{name: "weir.bootstrap-expect", doc: "Number of jobmanagers that bootstrap a new cluster together; 0 waits for an " +
			"existing cluster.",
			field: whole(0, maxExpect, func(s *Settings) *int { return &s.BootstrapExpect }), derived: "1; 0 when weir.join is given"},
		{name: "weir.leave.timeout", doc: "How long a node that is shutting down waits for its jobs to move to other nodes. " +
			"Jobs wait for a checkpoint for the leader's value, so give all nodes the same.",
			field: duration(0, longest, func(s *Settings) *time.Duration { return &s.LeaveTimeout })},
		{name: memoryKey, doc: "Memory limit of the node, like GOMEMLIMIT, which takes precedence if set. Worker processes get a " +
			"share per slot, and taskmanager.memory.managed.fraction is relative to it.",
			field: size(0, maxManaged, func(s *Settings) *int64 { return &s.Memory }), derived: "0: no limit"},
		{name: "weir.log.level", doc: "Minimum level of log messages.", field: oneOf(func(s *Settings) *slog.Level { return &s.LogLevel },
			levels()...)},
		{name: "weir.log.format", doc: "Format of log lines.", field: oneOf(func(s *Settings) *LogFormat { return &s.LogFormat },
			choice[LogFormat]{LogText, []string{"text"}}, choice[LogFormat]{LogJSON, []string{"json"}})},
		{name: "weir.chaos.store", doc: "Faults to inject into the checkpoint store, for tests. Example: seed=7,errors=0.05,stalls=0.1.",
			field: text(func(s *Settings) *string { return &s.ChaosStore }), derived: "nothing"},
		{name: "weir.log.memory", doc: "Size of the in-memory buffer of recent log lines, which node logs reads.",
			field: size(64<<10, maxLogMemory, func(s *Settings) *int64 { return &s.LogMemory })},
		{name: "weir.trace.every", doc: "Traces one in this many records of each source subtask, and sends the traces to " +
			"traces.reporter.NAME; 0 disables sampling.",
			field: whole(0, math.MaxInt32, func(s *Settings) *int { return &s.TraceEvery })},
		{name: "weir.trace.max-per-second", doc: "Maximum number of traces that a source subtask starts per second, whether by " +
			"weir.trace.every, a predicate or a trace context.",
			field: whole(0, math.MaxInt32, func(s *Settings) *int { return &s.TracesPerSecond })},
	}
}

func addressRows() []row {
	l := func(f func(*listening) *string) func(*Settings) *string {
		return func(s *Settings) *string { return f(&s.listen) }
	}
	p := func(f func(*listening) *portAndAddress) func(*Settings) *portAndAddress {
		return func(s *Settings) *portAndAddress { return f(&s.listen) }
	}
	all := []row{
		{name: "weir.bind-host", doc: "Address that the node listens on, unless a more specific key overrides it. 0.0.0.0 means " +
			"all interfaces.",
			field: host(l(func(l *listening) *string { return &l.bindHost }))},
		{name: "weir.host", doc: "Address at which other nodes and clients reach this node, unless a more specific key overrides it.",
			field: host(l(func(l *listening) *string { return &l.host })), derived: "weir.bind-host"},
		{name: "taskmanager.bind-host", doc: "Address on which the node listens for records from other nodes.",
			field: host(l(func(l *listening) *string { return &l.dataBindHost })), derived: "weir.bind-host"},
		{name: "taskmanager.host", doc: "Address to which other nodes send records for this node.",
			field: host(l(func(l *listening) *string { return &l.dataHost })), derived: "taskmanager.bind-host if given, else weir.host"},
		{name: "rest.bind-address", doc: "Address on which the node listens for HTTP.",
			field: host(l(func(l *listening) *string { return &l.restBindHost })), derived: "weir.bind-host"},
		{name: "rest.address", doc: "Address at which clients and other nodes reach this node over HTTP.",
			field: host(l(func(l *listening) *string { return &l.restHost })), derived: "rest.bind-address if given, else weir.host"},
	}
	all = append(all, row{name: "sql-gateway.endpoint.rest.port", doc: "Port of Flink's SQL gateway protocol, on loopback only. It " +
		"requires the same token as HTTP. Flink uses 8083.",
		field: whole(0, 65535, func(s *Settings) *int { return &s.SQLPort }), derived: "0: disabled; node sql gateway runs a " +
			"standalone gateway"})
	all = append(all,
		row{name: "weir.postgres.port", doc: "Port on which PostgreSQL's clients run SQL. It has the TLS, the tokens and the users of HTTP.",
			field: whole(0, 65535, func(s *Settings) *int { return &s.PostgresPort }), derived: "0: disabled"},
		row{name: "weir.postgres.max-connections", doc: "Most connections to that port. Further clients are refused.",
			field: whole(1, 100_000, func(s *Settings) *int { return &s.PostgresConnections })},
		row{name: "weir.postgres.bind-address", doc: "Address of that port. Any but a loopback address needs TLS and a token.",
			field: host(func(s *Settings) *string { return &s.PostgresHost }), derived: "127.0.0.1"})
	for _, e := range []struct {
		port, advertise, what string
		of                    func(*listening) *portAndAddress
	}{
		{"weir.gossip.port", "weir.gossip.advertise", "gossip (TCP and UDP)", func(l *listening) *portAndAddress { return &l.gossip }},
		{"weir.control.port", "weir.control.advertise", "messages between actors", func(l *listening) *portAndAddress { return &l.control }},
		{"weir.raft.port", "weir.raft.advertise", "raft; jobmanagers only", func(l *listening) *portAndAddress { return &l.raft }},
		{"taskmanager.data.port", "weir.data.advertise", "the records of jobs; taskmanagers only", func(l *listening) *portAndAddress { return &l.data }},
		{"rest.port", "weir.http.advertise", "HTTP: commands, REST and UI", func(l *listening) *portAndAddress { return &l.http }},
	} {
		all = append(all,
			row{name: e.port, doc: "Port for " + e.what + ".", field: port(p(e.of))},
			row{name: e.advertise, doc: "Full address to advertise if the node is reached on a different port than it listens on, for " +
				"example behind a proxy.",
				field: address(func(s *Settings) *string { return &e.of(&s.listen).advertise }), derived: "host and port as above"})
	}
	return append(all, row{name: "weir.worker.ports", doc: "Ports of the worker processes that run submitted programs. Each takes two; allow two per slot.",
		field: portRange(func(s *Settings) *PortRange { return &s.WorkerPorts }), derived: "0: any free ports"})
}

func securityRows() []row {
	return []row{
		{name: "weir.secret.file", doc: "The cluster secret, the same on all nodes. It secures every port, and supplies the certificates, " +
			"the gossip key and the HTTP token unless the settings below name files for them.",
			field: path(func(s *Settings) *string { return &s.SecretFile }), derived: "none"},
		{name: "weir.tls.cert.file", doc: "PEM certificate of this node, followed by any intermediates. It is reloaded when it " +
			"changes, as are the key and CA files.",
			field: path(func(s *Settings) *string { return &s.TLS.CertFile }), derived: "none"},
		{name: "weir.tls.key.file", doc: "PEM private key of the " +
			"node's certificate.", field: path(func(s *Settings) *string { return &s.TLS.KeyFile }), derived: "none"},
		{name: "weir.tls.ca.file", doc: "PEM certificates of the CAs that sign the certificates of members and clients.",
			field: path(func(s *Settings) *string { return &s.TLS.CAFile }), derived: "none"},
		{name: "weir.tls.name", doc: "A DNS name that the certificate of every member and client must have among its subject alternative names.",
			field: host(func(s *Settings) *string { return &s.TLS.Name })},
		{name: "security.ssl.internal.enabled", doc: "Mutual TLS between nodes: control, data and raft.",
			field: boolean(func(s *Settings) *bool { return &s.TLS.Internal }), derived: "true with weir.secret.file or weir.tls.cert.file"},
		{name: "security.ssl.rest.enabled", doc: "Enables TLS for HTTP.",
			field: boolean(func(s *Settings) *bool { return &s.TLS.REST }), derived: "true with weir.secret.file or weir.tls.cert.file"},
		{name: "security.ssl.rest.authentication-enabled", doc: "Requires HTTP clients to present a certificate.",
			field: boolean(func(s *Settings) *bool { return &s.TLS.RESTMutual }), derived: "as security.ssl.rest.enabled with weir.tls.cert.file, else false"},
		{name: "weir.gossip.keys.file", doc: "File of gossip encryption keys, one per line, each 16, 24 or 32 bytes in base64. The " +
			"first encrypts; all can decrypt.",
			field: path(func(s *Settings) *string { return &s.GossipKeysFile }), derived: "derived from weir.secret.file; without that, gossip is not encrypted"},
		{name: "weir.http.hosts", doc: "Additional host names that the node accepts in HTTP requests, such as that of a proxy or " +
			"service; * accepts any. Without a token, unknown names are refused to prevent DNS rebinding attacks.",
			field: names(func(s *Settings) *[]string { return &s.HTTPHosts }), derived: "the machine's name, rest.address, localhost and all addresses"},
		{name: "weir.http.token.file", doc: "File with a bearer token: one line of at least 16 characters, the same on all nodes. " +
			"Every HTTP request except health checks must send it; commands take it with --token-file.",
			field: path(func(s *Settings) *string { return &s.HTTPTokenFile }), derived: "derived from weir.secret.file; without that, " +
				"HTTP requires no token"},
		{name: "weir.access.file", doc: "YAML file with the cluster's users, their roles and how they authenticate. It must be the " +
			"same on all nodes, and is reread when it changes. Needs weir.secret.file.",
			field: path(func(s *Settings) *string { return &s.AccessFile }), derived: "no users: the cluster's token has every right"},
		{name: "weir.audit.file", doc: "File of the audit log, which a node with weir.access.file writes as JSON lines.",
			field: path(func(s *Settings) *string { return &s.AuditFile }), derived: "audit.log in weir.node.data-dir"},
		{name: "security.kerberos.login.keytab", doc: "Keytab with which the node and its jobs log in to Kafka and HDFS. Tickets are renewed.",
			field: path(func(s *Settings) *string { return &s.Keytab }), derived: "KRB5_CLIENT_KTNAME, or else the ticket cache of kinit"},
		{name: "security.kerberos.login.principal", doc: "Principal in that keytab.",
			field: text(func(s *Settings) *string { return &s.Principal }), derived: "its first entry"},
		{name: "security.kerberos.krb5-conf.path", doc: "Kerberos configuration file.",
			field: path(func(s *Settings) *string { return &s.KerberosConfig }), derived: "KRB5_CONFIG, or else /etc/krb5.conf"},
		{name: "weir.http.strict-secrets", doc: "Sends the passwords of SQL tables only to clients that request them with the " +
			"Weir-Secrets header. Early Weir SQL clients do not, and then cannot log in to such tables. Must be the same on " +
			"all jobmanagers.",
			field: boolean(func(s *Settings) *bool { return &s.StrictSecrets })},
		{name: "web.submit.enable", doc: "Allows anyone who may cancel a job to upload programs. If false, nodes run only the jobs " +
			"compiled into their binary.",
			field: boolean(func(s *Settings) *bool { return &s.Submit })},
		{name: "weir.handshake.timeout", doc: "Time that a new connection has to identify itself or send its HTTP request headers " +
			"before it is closed.",
			field: duration(shortest, time.Hour, func(s *Settings) *time.Duration { return &s.HandshakeTimeout })},
	}
}

func livenessRows() []row {
	return []row{
		{name: "heartbeat.interval", doc: "Time between heartbeats of the JobManager and a TaskManager.",
			field: duration(shortest, longest, func(s *Settings) *time.Duration { return &s.HeartbeatInterval })},
		{name: "heartbeat.timeout", doc: "A TaskManager stops its slots after this long without a heartbeat. A process that has ended " +
			"is detected at once. Subtasks wait after two fifths of this time, so that they write nothing once they may have been replaced.",
			field: duration(shortest, longest, func(s *Settings) *time.Duration { return &s.HeartbeatTimeout })},
		{name: "weir.gossip.rejoin-interval", doc: "How often the node tries to reconnect to lost members and to those in weir.join.",
			field: duration(100*time.Millisecond, longest, func(s *Settings) *time.Duration { return &s.RejoinInterval })},
		{name: "weir.gossip.timeout", doc: "How long a node may be silent before it counts as dead and its jobs move. It doubles at " +
			"100 nodes. A node that refuses connections is dead at once.",
			field: duration(300*time.Millisecond, longest, func(s *Settings) *time.Duration { return &s.GossipTimeout }), derived: silenceInWords},
		{name: "weir.control.timeout", doc: "How long another node may accept no control messages before the connection is replaced.",
			field: duration(300*time.Millisecond, longest, func(s *Settings) *time.Duration { return &s.ControlTimeout }), derived: silenceInWords},
		{name: "weir.data.timeout", doc: "How long a connection that carries records may be silent before its subtasks fail.",
			field: duration(time.Second, longest, func(s *Settings) *time.Duration { return &s.DataTimeout }), derived: silenceInWords},
		{name: "weir.raft.election-timeout", doc: "How long the jobmanagers wait for a silent leader before they elect another. They " +
			"do not wait for one that refuses connections.",
			field:   duration(50*time.Millisecond, time.Minute, func(s *Settings) *time.Duration { return &s.ElectionTimeout }),
			derived: electionInWords},
		{name: "weir.raft.remove-dead-after", doc: "A jobmanager that is missing for this long is removed from the cluster, unless it " +
			"is one of the last three voters.",
			field: duration(time.Second, 366*day, func(s *Settings) *time.Duration { return &s.RemoveDeadAfter })},
	}
}

func slotRows() []row {
	return []row{
		{name: "taskmanager.numberOfTaskSlots", doc: "Number of task slots. Each slot runs one parallel slice of a job.",
			field: whole(1, 4096, func(s *Settings) *int { return &s.Slots }), derived: "the number of processors; 0 without the " +
				"taskmanager role"},
		{name: "parallelism.default", doc: "Number of subtasks per operator, for jobs that do not set their own parallelism.",
			field: whole(1, jobgraph.MaxParallelism, func(s *Settings) *int { return &s.Parallelism })},
		{name: "pipeline.operator-chaining.enabled", doc: "Chains consecutive operators into one subtask where possible.",
			field: boolean(func(s *Settings) *bool { return &s.Chaining })},
		{name: spreadKey, derived: "by load", doc: "If true, each job's slots are spread over all nodes. If false, one node is filled " +
			"before the next is used. If not set, each job stays on few nodes, and gets the least loaded ones.",
			field: boolean(func(s *Settings) *bool { return &s.SpreadOut })},
		{name: balanceKey, doc: "Flink's newer name for cluster.evenly-spread-out-slots.", quiet: true,
			field: oneOf(func(s *Settings) *bool { return &s.SpreadOut }, choice[bool]{false, []string{"NONE"}}, choice[bool]{true, []string{"SLOTS", "TASKS"}}), derived: "as cluster.evenly-spread-out-slots"},
		{name: "slot.request.timeout", doc: "How long a new job waits for slots before it fails. One that has run waits without a limit.",
			field: duration(shortest, 366*day, func(s *Settings) *time.Duration { return &s.SlotRequestTimeout })},
		{name: "task.cancellation.timeout", doc: "How long subtasks may take to stop before their process is killed.",
			field: orNever(shortest, longest, func(s *Settings) *time.Duration { return &s.CancelTimeout })},
	}
}

// derivedDefaults describe the defaults of job settings that have no fixed one.
var derivedDefaults = map[string]string{jobconfig.CheckpointDir: "checkpoints in weir.node.data-dir", jobconfig.SavepointDir: "none"}

// jobRows binds a group of job settings to their fields, which are by key.
func jobRows(group []jobconfig.Setting, fields map[string]field) (all []row) {
	for _, s := range group {
		all = append(all, row{name: s.Key, doc: s.Doc, field: fields[s.Key], derived: derivedDefaults[s.Key]})
	}
	return all
}

func checkpointFields() map[string]field {
	const p = jobconfig.CheckpointPrefix
	c := func(f func(*checkpoint.Config) *flow.Time) func(*Settings) *flow.Time {
		return func(s *Settings) *flow.Time { return f(&s.Checkpointing) }
	}
	var backends []choice[Backend]
	for _, b := range jobconfig.Backends {
		backends = append(backends, choice[Backend]{Backend(b.Names[0]), b.Names})
	}
	return map[string]field{
		jobconfig.CheckpointInterval: period(checkpoint.MinInterval, checkpoint.MaxPeriod, "to disable periodic checkpoints",
			c(func(c *checkpoint.Config) *flow.Time { return &c.Interval })),
		p + "interval-during-backlog": period(0, checkpoint.MaxPeriod, "",
			c(func(c *checkpoint.Config) *flow.Time { return &c.BacklogInterval })),
		p + "interval-during-idle": period(0, checkpoint.MaxPeriod, "",
			c(func(c *checkpoint.Config) *flow.Time { return &c.IdleInterval })),
		p + "min-pause": period(0, checkpoint.MaxPeriod, "",
			c(func(c *checkpoint.Config) *flow.Time { return &c.MinPause })),
		p + "timeout": period(checkpoint.MinInterval, checkpoint.MaxPeriod, "",
			c(func(c *checkpoint.Config) *flow.Time { return &c.Timeout })),
		p + "tolerable-failed-checkpoints": whole(0, checkpoint.MaxTolerable,
			func(s *Settings) *int { return &s.Checkpointing.Tolerable }),
		p + "on-damage": oneOf(func(s *Settings) *scheduler.DamagePolicy { return &s.OnDamage },
			choice[scheduler.DamagePolicy]{scheduler.FallBack, []string{"fall-back"}},
			choice[scheduler.DamagePolicy]{scheduler.FailOnDamage, []string{"fail"}}),
		p + "num-retained": whole(1, checkpoint.MaxRetained,
			func(s *Settings) *int { return &s.Checkpointing.Retained }),
		jobconfig.Incremental:   boolean(func(s *Settings) *bool { return &s.Checkpointing.Incremental }),
		p + "unaligned.enabled": boolean(func(s *Settings) *bool { return &s.Checkpointing.Unaligned }),
		p + "aligned-checkpoint-timeout": period(0, checkpoint.MaxPeriod, "",
			c(func(c *checkpoint.Config) *flow.Time { return &c.AlignedTimeout })),
		p + "unaligned.forced": boolean(func(s *Settings) *bool { return &s.Checkpointing.ForceUnaligned }),
		p + "externalized-checkpoint-retention": oneOf(
			func(s *Settings) *checkpoint.Retention { return &s.Checkpointing.OnCancel },
			choice[checkpoint.Retention]{checkpoint.RetainOnCancel, []string{"RETAIN_ON_CANCELLATION", "retain"}},
			choice[checkpoint.Retention]{
				checkpoint.DeleteOnCancel, []string{"DELETE_ON_CANCELLATION", "delete", "NO_EXTERNALIZED_CHECKPOINTS"},
			}),
		jobconfig.CheckpointDir: place(func(s *Settings) *string { return &s.CheckpointDir }),
		jobconfig.SavepointDir:  place(func(s *Settings) *string { return &s.SavepointDir }),
		jobconfig.StateBackend:  oneOf(func(s *Settings) *Backend { return &s.StateBackend }, backends...),
		jobconfig.ManagedMemory: size(disk.MinBudget, maxManaged, func(s *Settings) *int64 { return &s.ManagedMemory }),
		jobconfig.DiskLimit:     size(0, maxDiskLimit, func(s *Settings) *int64 { return &s.DiskLimit }),
		"taskmanager.memory.managed.fraction": fraction(maxManagedFraction,
			func(s *Settings) *float64 { return &s.ManagedFraction }),
		"execution.state-recovery.from-local": boolean(func(s *Settings) *bool { return &s.LocalRecovery }),
		"weir.state-recovery.download-first":  boolean(func(s *Settings) *bool { return &s.EagerRestore }),
	}
}
