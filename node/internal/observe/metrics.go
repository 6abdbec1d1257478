package observe

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"slices"
	"strings"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/metrics"
	"github.com/weirstream/weir/metrics/report"
	"github.com/weirstream/weir/node/internal/engine"
	"github.com/weirstream/weir/node/internal/host"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/logging"
	"github.com/weirstream/weir/node/version"
	"github.com/weirstream/weir/web"
)

// Scopes of metrics, as Flink has them.
const (
	jobManagerScope  = "jobmanager"
	jobScope         = "jobmanager_job"
	tableScope       = "jobmanager_table" // Flink has no such scope
	taskManagerScope = "taskmanager"
	taskScope        = "taskmanager_job_task"
	operatorScope    = "taskmanager_job_task_operator"
)

// Metrics gathers the metrics of a node. Any goroutine may use it.
type Metrics struct {
	*proc.Scope
	engine  *engine.Engine
	monitor *Monitor
	disks   *DiskWatch
	cluster Cluster
}

// Cluster is the source of the metrics that only the leader reports.
type Cluster interface {
	// Leading is nil on the leader. The other methods are called only there.
	Leading() error
	Overview(context.Context) (web.Overview, error)
	Slots(context.Context) (web.Slots, error)
	Facts(context.Context) (*web.Facts, error)
}

// NewMetrics returns the metrics of a node.
func NewMetrics(e *engine.Engine, monitor *Monitor, disks *DiskWatch, c Cluster) *Metrics {
	return &Metrics{Scope: e.Scope, engine: e, monitor: monitor, disks: disks, cluster: c}
}

// Prometheus renders the metrics in the format that accept asks for.
func (m *Metrics) Prometheus(ctx context.Context, accept http.Header) (body []byte, contentType string, err error) {
	all, err := m.Gather(ctx)
	if err != nil {
		return nil, "", err
	}
	for _, r := range m.Current().Reporters {
		if r.Kind == report.Scraped {
			filter, _ := r.Options.Filter() // the settings have checked it
			return report.Prometheus(filter.Apply(all), accept, strings.EqualFold(r.Options["filterLabelValueCharacters"], "false"))
		}
	}
	return report.Prometheus(all, accept, false)
}

// Gather reads all counters of this process. As with Flink, each process tells of itself: a TaskManager of the subtasks
// that run in it, the leader of jobs and slots.
func (m *Metrics) Gather(ctx context.Context) ([]*metrics.Family, error) {
	var set metrics.Set
	machine, _, _ := net.SplitHostPort(m.engine.Env.System.Address()) // it is an address that this process listens on
	node := []metrics.Label{{Name: "host", Value: machine}}
	usage := m.monitor.usage.read(m.Clock)
	if m.Set.Roles.Has(cluster.TaskManager) {
		tm := append(node[:1:1], metrics.Label{Name: "tm_id", Value: m.Name})
		usage.add(&set, taskManagerScope, tm)
		m.addManagedMemory(&set, tm)
		for _, t := range m.engine.Env.Stats.Tasks() {
			addTask(&set, tm, &t, m.Clock.Now())
		}
		workers := host.AskWorkers[WorkerMetrics](ctx, m.monitor.workers, host.CallMetrics, tm)
		addWorkers(&set, workers)
		m.addExchange(&set, tm, workers)
	}
	if m.Set.Roles.Has(cluster.JobManager) {
		usage.add(&set, jobManagerScope, node)
	}
	own(&set, "", "build_info", "Version of the running binary, in the labels; always 1.").Add(1, append(node[:1:1],
		metrics.Label{Name: "version", Value: version.Release()}, metrics.Label{Name: "member", Value: m.Name}))
	own(&set, "", "leading", "1 on the leader, otherwise 0.").Add(metrics.Bool(m.cluster.Leading() == nil), node)
	own(&set, "", "dropped_log_lines", "Lines of the log and of standard output that were dropped because nothing read them.").
		Add(float64(logging.Dropped()), node)
	m.monitor.Reporters.addOutages(&set, node)
	m.addDisks(&set, node)
	m.addQueries(&set, node)
	if m.cluster.Leading() == nil {
		if err := m.addCluster(ctx, &set, node); err != nil {
			return nil, err
		}
	}
	return markCounters(set.Families()), nil
}

// addCluster adds what the leader knows: slots, the demand for them, jobs and materialized tables.
func (m *Metrics) addCluster(ctx context.Context, set *metrics.Set, node []metrics.Label) error {
	s, err := m.cluster.Slots(ctx)
	if err != nil {
		return err
	}
	own(set, jobManagerScope, "slots_required", "Slots that the jobs have, wait for, or want for their load.").Add(float64(s.Required), node)
	own(set, jobManagerScope, "slots_missing", "Slots that must be added for all jobs to get what they require.").Add(float64(s.Missing), node)
	o, err := m.cluster.Overview(ctx)
	if err != nil {
		return err
	}
	addNumbers(set, jobManagerScope, web.ClusterNumbers(), &o, node)
	f, err := m.cluster.Facts(ctx)
	if err != nil {
		return err
	}
	addLiveJobs(set, f, node)
	addFallbacks(set, f, node)
	addHealth(set, web.Judge(f), node)
	return nil
}

func addLiveJobs(set *metrics.Set, f *web.Facts, node []metrics.Label) {
	undeleted := own(set, jobScope, "undeleted_checkpoints", "Old checkpoints that the store has refused to delete.")
	stopped := own(set, jobScope, "stopped_tables", "Tables that a pipeline no longer copies, because of a change that it cannot apply.")
	lag := own(set, jobScope, "commit_lag", "Age in milliseconds of the oldest record that a job has read and not yet committed; 0 if "+
		"there is none, or the job takes no periodic checkpoints. A change of a captured database counts from its commit there.")
	failing := own(set, jobScope, "sink_failing", "1 from an error of one of a job's sinks until that sink succeeds again, otherwise 0.")
	for _, j := range f.Jobs {
		if j.State.Terminal() {
			continue
		}
		labels, number := jobLabels(node, j.Job), 0
		addNumbers(set, jobScope, web.JobNumbers(), web.JobAt{Job: j.Job, Checks: &j.Checks, Now: f.Now}, labels)
		if u := j.Checks.Undeleted; u != nil {
			number = u.Number
		}
		undeleted.Add(float64(number), labels)
		stopped.Add(float64(len(j.StoppedTables)), labels)
		d := cmp.Or(j.Delivery, &web.Delivery{})
		lag.Add(float64(d.CommitLag), labels)
		failing.Add(metrics.Bool(d.SinkError != ""), labels)
	}
}

// addFallbacks includes the jobs that have ended: one may finish between two scrapes.
func addFallbacks(set *metrics.Set, f *web.Facts, node []metrics.Label) {
	last := own(set, jobScope, "last_fallback_timestamp", "When the job last went back past a damaged checkpoint, in milliseconds "+
		"since 1970; 0 if it never did. It stays after the job's end.")
	for _, j := range f.Jobs {
		if j.Fallback != nil {
			last.Add(float64(j.Fallback.Time), jobLabels(node, j.Job))
		} else if !j.State.Terminal() {
			last.Add(0, jobLabels(node, j.Job))
		}
	}
}

func jobLabels(node []metrics.Label, j *web.Job) []metrics.Label {
	return append(slices.Clip(node), metrics.Label{Name: "job_id", Value: web.FlinkJobID(j.ID)},
		metrics.Label{Name: "job_name", Value: j.Name})
}

func (m *Metrics) addManagedMemory(set *metrics.Set, labels []metrics.Label) {
	used, _, managed := m.engine.Cold.Memory()
	set.Define(taskManagerScope, "Status.Flink.Memory.Managed.Used", "Bytes of memory used by disk-backed state in the "+
		"node's own process.").Add(float64(used), labels)
	set.Define(taskManagerScope, "Status.Flink.Memory.Managed.Total", "Memory budget of disk-backed "+
		"state, in bytes.").Add(float64(managed), labels)
}

// addExchange tells of the connections to other processes.
func (m *Metrics) addExchange(set *metrics.Set, tm []metrics.Label, workers []WorkerMetrics) {
	sent, received := m.engine.Exchanged()
	for _, w := range workers {
		sent, received = sent+w.Sent, received+w.Received
	}
	own(set, taskManagerScope, "exchange_sent_bytes", "Bytes sent on the currently open data connections.").Add(float64(sent), tm)
	own(set, taskManagerScope, "exchange_received_bytes", "Bytes received on the currently open "+
		"data connections.").Add(float64(received), tm)
}

func (m *Metrics) addDisks(set *metrics.Set, node []metrics.Label) {
	available := own(set, "", "disk_available_bytes", "Free bytes on the disk of the data or the checkpoint directory.")
	total := own(set, "", "disk_total_bytes", "Size of that disk.")
	for _, d := range m.disks.Disks() {
		labels := append(slices.Clip(node), metrics.Label{Name: "directory", Value: d.Use})
		available.Add(float64(d.Available), labels)
		total.Add(float64(d.Total), labels)
	}
}

// addWorkers adds what worker processes have measured to a node's own families.
func addWorkers(set *metrics.Set, workers []WorkerMetrics) {
	for _, w := range workers {
		for _, f := range w.Families {
			to := set.Define(f.Scope, f.Name, f.Help)
			to.Own = f.Own
			mergeKind(to, f.Kind)
			to.Samples = append(to.Samples, f.Samples...)
		}
	}
}

// own defines a metric that Flink does not have.
func own(set *metrics.Set, scope, name, help string) *metrics.Family {
	f := set.Define(scope, name, help)
	f.Own = true
	return f
}

func addNumbers[T any](set *metrics.Set, scope string, numbers []web.Number[T], of T, labels []metrics.Label) {
	for i := range numbers {
		n := &numbers[i]
		f := set.Define(scope, n.Name, n.Help)
		f.Own = n.Own
		f.Add(n.Value(of), labels)
	}
}

// counters are the engine's metrics that only grow, by scope. Where Flink has the metric its type holds, so that a
// dashboard finds the same series: it reports restarts, checkpoints and times as gauges.
var counters = map[string][]string{
	"": {"dropped_log_lines", "dropped_metrics", "dropped_traces", "queries_started", "queries_over_budget"},
	taskScope: {
		"numRecordsIn", "numRecordsOut", "numBytesIn", "numBytesOut", "numBytesInRemote", "numLateRecordsDropped", "numRecordsRejected",
		"fired",
	},
	operatorScope: {
		"numRecordsIn", "numRecordsOut", "numLateRecordsDropped", "numRecordsInErrors", "split_records", "split_bytes",
		"state_lookups", "state_disk_reads",
	},
}

// markCounters sets the kind of the engine's counters. It also covers worker processes whose release sends no kinds.
func markCounters(families []*metrics.Family) []*metrics.Family {
	for _, f := range families {
		if f.Help != UserHelp && slices.Contains(counters[f.Scope], f.Name) {
			f.Kind = metrics.KindCounter
		}
	}
	return families
}

// mergeKind is called before samples of a kind are added to f. Two jobs may use one name for different kinds: only a
// gauge describes both.
func mergeKind(f *metrics.Family, kind metrics.Kind) {
	switch {
	case len(f.Samples) == 0:
		f.Kind = kind
	case f.Kind == metrics.KindGauge || kind == metrics.KindGauge:
		f.Kind = metrics.KindGauge
	case f.Kind != kind:
		f.Kind = metrics.KindUpDown
	}
}
