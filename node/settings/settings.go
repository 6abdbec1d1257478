package settings

import (
	"log/slog"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/cluster/consensus"
	"github.com/weirstream/weir/cluster/membership"
	"github.com/weirstream/weir/filesystem/s3/s3config"
	"github.com/weirstream/weir/internal/vault"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/security/encryption"
)

// Settings is the configuration of a node. Read creates and validates it, and it is not modified afterwards. The table
// in keys.go has the key and description of each field; the comments here add what callers need to know.
type Settings struct {
	// ClusterID is empty if the node adopts the id of the cluster that it joins or creates.
	ClusterID string
	Roles     cluster.Roles
	// DataDir may be relative to the working directory.
	DataDir string
	// Join lists gossip addresses as host:port. The port is always present.
	Join []string
	// BootstrapExpect is 0 for a node that only joins an existing cluster.
	BootstrapExpect int
	// LeaveTimeout limits how long jobs have to move when the node shuts down.
	LeaveTimeout time.Duration
	LogLevel     slog.Level
	LogFormat    LogFormat
	// LogLevels are those of the components that do not have LogLevel.
	LogLevels map[string]slog.Level
	LogFile   LogFile
	// SQLPort is the loopback port of the SQL gateway; 0 disables it.
	SQLPort int
	// PostgresConnections is the most clients on PostgresPort.
	PostgresConnections int
	// PostgresPort is that of PostgreSQL's wire protocol; 0 disables it. PostgresHost is empty for loopback.
	PostgresPort int
	PostgresHost string
	// LogMemory is the size of the buffer of recent log lines, in bytes.
	LogMemory int64
	// Memory, in bytes, is the soft limit of the process; 0 for none.
	Memory      int64
	MemoryGuard MemoryGuard
	Queries     Queries

	// Gossip, Control, Raft, Data and HTTP are where the node listens and is reached.
	Gossip, Control, Raft, Data, HTTP Endpoint

	// WorkerPorts is where worker processes listen.
	WorkerPorts PortRange

	// SecretFile is the cluster secret, or empty. It supplies the certificates, the gossip keys and the HTTP token unless
	// the fields below name files for them.
	SecretFile string
	// TLS names the certificate files and says where TLS is used.
	TLS TLS
	// GossipKeysFile is empty for gossip that is not encrypted. GossipKeys reads it.
	GossipKeysFile string
	// HTTPTokenFile is empty for HTTP that asks for no token. HTTPToken reads it.
	HTTPTokenFile string
	// HTTPHosts are additional host names accepted in HTTP requests; "*" accepts any.
	HTTPHosts []string
	// Submit lets programs be uploaded.
	Submit bool
	// AccessFile has the users and their rights, and AuditFile gets what they do.
	AccessFile, AuditFile string
	// AllowedDirs, unless it is empty, has the only local directories that jobs in the node's process may use.
	AllowedDirs []string
	// AllowedHosts, unless it is empty, has the only hosts that HTTP tables and models in the node's process may call.
	AllowedHosts []string
	// Vault is the server for references to secrets, and for Encryption.
	Vault vault.Config
	// Encryption names the keys for data at rest.
	Encryption encryption.Config
	// Keytab, Principal and KerberosConfig are the login of jobs to Kafka and HDFS.
	Keytab, Principal, KerberosConfig string
	// StrictSecrets gives the passwords of the catalog only to clients that ask for them.
	StrictSecrets bool
	// HandshakeTimeout is for control, data, raft and HTTP; gossip has a limit of its own.
	HandshakeTimeout time.Duration

	// HeartbeatInterval and HeartbeatTimeout apply to heartbeats between the JobManager and TaskManagers.
	HeartbeatInterval, HeartbeatTimeout time.Duration
	RejoinInterval                      time.Duration
	ElectionTimeout, RemoveDeadAfter    time.Duration
	// GossipTimeout, ControlTimeout and DataTimeout are how long another node may be silent on each of these ports.
	GossipTimeout, ControlTimeout, DataTimeout time.Duration
	// Mirror has no key. The master of a YARN application sets it before it starts its node.
	Mirror consensus.Mirror `json:"-"`
	// Capacity has no key either. It is set where something adds TaskManagers as slots are required, so that a rescale waits for them.
	// It returns the most slots that the cluster may have, and why it does not have the required ones yet. It must not block.
	Capacity func() (slots int, obstacle string) `json:"-"` // worker processes get the settings as JSON

	// Slots is 0 on a node without the taskmanager role.
	Slots              int
	CancelTimeout      time.Duration
	Parallelism        int
	Chaining           bool
	SpreadOut          bool
	SlotRequestTimeout time.Duration
	Restart            scheduler.RestartConfig

	BufferTimeout BufferTimeout

	Debloat BufferDebloat
	Scaling Scaling

	StateBackend Backend
	// Unset is a field, and no method, because worker processes do not get the sources of their settings.
	Unset Unset
	// ManagedMemory is in bytes.
	ManagedMemory int64
	// ManagedFraction is a fraction of the machine's or container's memory. Unless it is 0, it replaces ManagedMemory.
	ManagedFraction float64
	// DiskLimit bounds the bytes of the backend pebble in the data directory. 0 is no limit.
	DiskLimit int64
	// EagerRestore makes pebble download restored state before a subtask starts.
	EagerRestore bool
	// LocalRecovery keeps copies of checkpoints in the data directory.
	LocalRecovery bool
	Checkpointing checkpoint.Config
	// OnDamage is the policy for a job whose latest checkpoint is damaged.
	OnDamage scheduler.DamagePolicy
	// CheckpointDir and SavepointDir are absolute paths or bucket URLs. SavepointDir may be empty.
	CheckpointDir, SavepointDir string
	// ChaosStore is a fault plan for the checkpoint store (see package checkpoint/faulty), or empty.
	ChaosStore string
	// S3 applies to both directories. Its URL is not set.
	S3 s3config.Options

	// Reporters are the destinations of metrics and traces. One in TraceEvery records of each source is traced; 0
	// disables sampling.
	Reporters  []Reporter
	TraceEvery int
	// TracesPerSecond bounds the traces that a source subtask begins.
	TracesPerSecond int

	reporterKeys map[string]string // what was given of metrics.reporter.* and traces.reporter.*
	notes        []string          // warnings about what was given and is ignored

	// Of a Flink file: keys without effect, keys with secrets, and the passwords of reporters by the prefix of their keys.
	ignored   []Ignored
	inline    []inlineSecret
	passwords map[string]string

	origin Sources
	given  []given // all values, of which the last of each key counts

	listen  listening
	restart map[string]string // what was given of restart-strategy.*, by key
	sources map[string]Source // of the keys that were given or derived; others have their default
}

// TLS names the node's certificate files and says where TLS is used.
type TLS struct {
	// CertFile, KeyFile and CAFile are PEM; all are set, or none.
	CertFile, KeyFile, CAFile string
	// Name is in the certificates of all members.
	Name string
	// Internal is for control, data and raft. REST is for HTTP; RESTMutual asks its clients for a certificate too.
	Internal, REST, RESTMutual bool
}

// LogFormat is how lines of the log are written.
type LogFormat string

// The formats.
const (
	LogText LogFormat = "text"
	LogJSON LogFormat = "json"
)

// Backend names a state backend.
type Backend string

// The state backends. Heap keeps all state in memory. Pebble keeps up to ManagedMemory in memory and the rest on disk.
const (
	Heap   Backend = "heap"
	Pebble Backend = "pebble"
	Runs   Backend = "runs"
)

// OnDisk reports whether b moves state to disk when it does not fit in memory.
func (b Backend) OnDisk() bool { return b == Pebble || b == Runs }

// Endpoint is one port of a node.
type Endpoint struct {
	// Bind is the host:port to listen on; port 0 takes any that is free.
	Bind string
	// Advertise is the host:port that others connect to; empty when that is what was bound.
	Advertise string
}

// listening is what Endpoints are made of: hosts, ports and whole addresses, as they were given.
type listening struct {
	bindHost, host         string // of all but where the next line says otherwise
	dataBindHost, dataHost string
	restBindHost, restHost string
	gossip, control, raft  portAndAddress
	data, http             portAndAddress
}

type portAndAddress struct {
	port      int
	advertise string // host:port, or empty
}

// Default ports. Control matches Flink's jobmanager.rpc.port, HTTP matches Flink's rest.port, and gossip uses
// memberlist's default.
const (
	DefaultGossipPort  = 7946
	DefaultControlPort = 6123
	DefaultDataPort    = 6121
	DefaultRaftPort    = 6124
	DefaultHTTPPort    = 8081
)

// Defaults that differ from Flink's: checkpointing is on, because a cluster exists to survive failures; an older
// checkpoint is retained as a fallback; and a few transient checkpoint failures are tolerated.
const (
	defaultCheckpointInterval = 10_000 // ms
	defaultRetained           = 2
	defaultTolerable          = 10
)

const (
	// loopback is reached from this machine only.
	loopback = "127.0.0.1"
	// defaultDataDir is below the working directory.
	defaultDataDir = "weir-data"
	// defaultTLSName is what the certificates of members bear. No public authority signs it.
	defaultTLSName = "weir"
	// defaultHandshakeTimeout is far above some round trips, on a busy machine too.
	defaultHandshakeTimeout = 5 * time.Second
	// defaultManaged and maxManaged are bytes. Flink's default share of a TaskManager of usual size is about as much.
	defaultManaged = 512 << 20
	maxManaged     = 1 << 42
	// maxDiskLimit is in bytes, and more than a node has.
	maxDiskLimit = 1 << 48
	// maxManagedFraction leaves some memory for batches, functions and the system.
	maxManagedFraction = 0.9
	// defaultLogMemory, in bytes, is some 20,000 lines.
	defaultLogMemory = 4 << 20
	// defaultTracesPerSecond keeps the cost of tracing below 1 % of a core, however fast a source is.
	defaultTracesPerSecond = 20
)

// defaults is what a node does that is told nothing, but for what derive finds out.
func defaults() *Settings {
	s := &Settings{
		Roles:   cluster.JobManager | cluster.TaskManager,
		DataDir: defaultDataDir, LeaveTimeout: time.Duration(scheduler.DefaultLeaveTimeout) * time.Millisecond,
		LogLevel: slog.LevelInfo, LogFormat: LogText, LogMemory: defaultLogMemory, TracesPerSecond: defaultTracesPerSecond,
		LogFile: defaultLogFile(),
		Submit:  true, StrictSecrets: true,
		TLS: TLS{Name: defaultTLSName}, HandshakeTimeout: defaultHandshakeTimeout,
		HeartbeatInterval: time.Second, HeartbeatTimeout: 20 * time.Second,
		RejoinInterval:  membership.DefaultRejoinEvery,
		ElectionTimeout: consensus.DefaultElectionTimeout, RemoveDeadAfter: consensus.DefaultRemoveDeadAfter,
		GossipTimeout: defaultSilence, ControlTimeout: defaultSilence, DataTimeout: defaultSilence,
		CancelTimeout: time.Duration(scheduler.DefaultCancelTimeout) * time.Millisecond,
		Parallelism:   1, Chaining: true,
		SlotRequestTimeout: time.Duration(scheduler.DefaultSlotTimeout) * time.Millisecond,
		Restart:            scheduler.DefaultRestartConfig(),
		BufferTimeout:      BufferTimeout{Enabled: true, Interval: defaultBufferTimeout},
		Debloat:            defaultDebloat(),
		MemoryGuard:        defaultMemoryGuard(),
		Queries:            Queries{QueueTime: 5 * time.Minute},
		Scaling:            defaultScaling(),
		StateBackend:       Heap,
		ManagedMemory:      defaultManaged,
		Checkpointing:      checkpoint.DefaultConfig(),
		S3:                 s3config.Defaults(),

		PostgresConnections: 100,

		restart: map[string]string{},
		sources: map[string]Source{}, reporterKeys: map[string]string{},
	}
	c := &s.Checkpointing
	c.Interval, c.Retained, c.Tolerable = defaultCheckpointInterval, defaultRetained, defaultTolerable
	l := &s.listen
	l.bindHost = loopback
	l.gossip.port, l.control.port, l.raft.port = DefaultGossipPort, DefaultControlPort, DefaultRaftPort
	l.data.port, l.http.port = DefaultDataPort, DefaultHTTPPort
	return s
}
