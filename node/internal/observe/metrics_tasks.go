package observe

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/metrics"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/web"
)

func addTask(set *metrics.Set, tm []metrics.Label, t *actors.Task, now flow.Time) {
	s := SubtaskOf(t.Subtask.Index, t.Reading, true)
	vertex := web.FlinkVertexID(VertexID(t.Vertex.ID))
	labels := append(tm[:len(tm):len(tm)],
		metrics.Label{Name: "job_id", Value: web.FlinkJobID(string(t.Job))}, metrics.Label{Name: "job_name", Value: t.Program},
		metrics.Label{Name: "subtask_index", Value: strconv.Itoa(t.Subtask.Index)},
		metrics.Label{Name: "task_attempt_id", Value: strconv.FormatInt(int64(t.Attempt), 10)},
		metrics.Label{Name: "task_attempt_num", Value: strconv.FormatInt(flow.Attempt(t.Attempt).InTerm(), 10)},
		metrics.Label{Name: "task_id", Value: vertex}, metrics.Label{Name: "task_name", Value: t.Vertex.Name})
	addNumbers(set, taskScope, web.SubtaskNumbers(), &s, labels)
	own(set, taskScope, "fired", "Windows and timers that have fired.").Add(float64(t.Fired), labels)
	addUsage(set, t.Usage, labels)
	for i := range t.Vertex.Steps {
		step := &t.Vertex.Steps[i]
		of := append(labels[:len(labels):len(labels)],
			metrics.Label{Name: "operator_id", Value: web.FlinkVertexID(step.UID)}, metrics.Label{Name: "operator_name", Value: step.Name})
		add := func(name, help string, v float64) { set.Define(operatorScope, name, help).Add(v, of) }
		for _, name := range []string{"numRecordsIn", "numRecordsInPerSecond", "numRecordsOut", "numRecordsOutPerSecond"} {
			set.Define(operatorScope, name, "Records received by the first operator of a chain, or emitted by the last.")
		}
		own(set, operatorScope, "heap_bytes", "Estimated bytes that the operator holds in memory, measured every 10 s, and "+
			"less often on a node with 40 jobs or more. Not measured in uploaded programs.").Add(float64(t.Steps[i].HeapBytes.Load()), of)
		if i == 0 {
			add("numRecordsIn", "Records received by the first operator of a chain.", float64(t.In+t.Read))
			add("numRecordsInPerSecond", "Records per second, averaged over the last minute.", t.PerSecond.RecordsIn+t.PerSecond.Read)
			addSplits(set, t, of)
		}
		if i == 0 && t.Vertex.Source != nil {
			addSource(add, t, now)
		}
		if i == len(t.Vertex.Steps)-1 {
			add("numRecordsOut", "Records emitted by the last operator of a chain.", float64(t.Out))
			add("numRecordsOutPerSecond", "Records per second, averaged over the last minute.", t.PerSecond.RecordsOut)
		}
		add("currentInputWatermark", "Input watermark of the operator, in milliseconds since 1970.", float64(t.Watermark))
		if i == len(t.Vertex.Steps)-1 || i == 0 && t.Vertex.Source != nil {
			add("currentOutputWatermark", "Watermark emitted by a source or by the last operator of a chain, in "+
				"milliseconds since 1970.", float64(t.Watermark))
		}
		if i < len(t.LateByStep) {
			add("numLateRecordsDropped", "Records dropped because they were too late for all windows "+
				"of the operator.", float64(t.LateByStep[i]))
		}
		addStates(set, t.States, step.UID, of)
		if i < len(t.Steps) {
			addUser(set, &t.Steps[i].User, of)
		}
	}
}

// addUsage adds the CPU and memory of a subtask.
func addUsage(set *metrics.Set, u actors.SubtaskUsage, labels []metrics.Label) {
	add := func(name, help string, d time.Duration) {
		f := own(set, taskScope, name, help)
		f.Kind = metrics.KindCounter
		f.Add(d.Seconds(), labels)
	}
	add("cpu_seconds", "Estimated CPU time of the subtask, without background work such as garbage collection.", u.CPU)
	add("turn_wait_seconds", "Time in which the subtask had work and waited for a core.", u.Waited)
	own(set, taskScope, "memory_bytes", "Estimated bytes that the subtask's operators hold in memory.").Add(float64(u.Memory), labels)
}

// addSource tells the metrics that Flink's sources have, and the lag by the name that dashboards know from its Kafka
// source.
func addSource(add func(name, help string, v float64), t *actors.Task, now flow.Time) {
	add("numRecordsInErrors", "Malformed input records, and rows skipped because an expression failed.", float64(t.Rejected))
	if t.Watermark != flow.MinTime && t.Watermark != flow.MaxTime {
		add("watermarkLag", "Milliseconds by which the watermark of a source lags wall-clock time.", float64(now-t.Watermark))
	}
	gave, lag := t.Started, int64(-1)
	for _, s := range t.AllSplits {
		if gave = max(gave, s.Gave); s.Measured {
			lag = max(lag, s.Pending)
		}
	}
	if len(t.AllSplits) > 0 {
		add("sourceIdleTime", "Milliseconds since an open split of a source last produced a record; may be up to a "+
			"second too high.", float64(max(0, now-gave)))
	}
	if lag >= 0 {
		add("KafkaSourceReader_KafkaConsumer_records_lag_max", "Largest number of unread records in any partition.", float64(lag))
	}
}

// addSplits tells how far a source has read, for connectors that know: of all splits together, and of each.
func addSplits(set *metrics.Set, t *actors.Task, of []metrics.Label) {
	if t.Pending >= 0 {
		set.Define(operatorScope, "pendingRecords", "Records that the source has not read yet.").Add(float64(t.Pending), of)
	}
	splits := slices.Clone(t.AllSplits)
	slices.SortFunc(splits, func(a, b operators.SplitView) int { return cmp.Compare(a.ID, b.ID) })
	taken := map[string]bool{}
	for i := range splits {
		s := &splits[i]
		if !s.Measured {
			continue
		}
		name := metrics.Plain(s.ID)
		for n := 2; taken[name]; n++ { // of a-1 and a.1 the second is a_1_2
			name = metrics.Plain(s.ID) + "_" + strconv.Itoa(n)
		}
		taken[name] = true
		labels := append(of[:len(of):len(of)], metrics.Label{Name: "split", Value: name})
		add := func(name, help string, v float64) { own(set, operatorScope, name, help).Add(v, labels) }
		add("split_records", "Records read from a split since it was assigned to the subtask.", float64(s.Records))
		add("split_bytes", "Bytes read from a split since it was assigned to the subtask.", float64(s.Bytes))
		if s.Pending >= 0 {
			add("split_pending_records", "Records of a split that have not been read yet.", float64(s.Pending))
		}
	}
}

// addStates tells the figures of the states of one operator.
func addStates(set *metrics.Set, states []state.Reading, operator string, of []metrics.Label) {
	for r, remote := range state.WithRemote(states) {
		if r.Operator != operator {
			continue
		}
		labels := append(of[:len(of):len(of)], metrics.Label{Name: "state_name", Value: r.State})
		add := func(name, help string, v int64) { own(set, operatorScope, name, help).Add(float64(v), labels) }
		add("state_memory_bytes", "Bytes of a state that are in memory. Without a disk, its encoded size in the last checkpoint.", r.Memory)
		add("state_disk_bytes", "Bytes of a state that are on disk.", r.Disk)
		add("state_pending_bytes", "Bytes of a state that are waiting to be written to disk.", r.Pending)
		add("state_remote_bytes", "Bytes of a state that are only in the checkpoint store, and are read from there.", remote)
		add("state_lookups", "Key lookups in a state.", r.Lookups)
		add("state_disk_reads", "Key lookups that were served from disk instead of memory.", r.DiskReads)
	}
}

// UserHelp is the description of all metrics that users' functions make.
const UserHelp = "User-defined metric."

// addUser tells the metrics of a user's function. A name that an operator's own metric has is left to that.
func addUser(set *metrics.Set, g *metrics.Group, labels []metrics.Label) {
	seen := map[string]bool{}
	clashes := g.Refused()
	g.ReadKinds(func(name, quantile string, kind metrics.Kind, v float64) {
		f := set.Define(operatorScope, name, UserHelp)
		if f.Help != UserHelp || seen[name+" "+quantile] {
			clashes++
			return
		}
		seen[name+" "+quantile] = true
		mergeKind(f, kind)
		if quantile == "" {
			f.Add(v, labels)
			return
		}
		f.Add(v, append(labels[:len(labels):len(labels)], metrics.Label{Name: "quantile", Value: quantile}))
		if quantile == "0.5" {
			f.Samples[len(f.Samples)-1].Spread = g.Spread(name)
		}
	})
	if clashes > 0 {
		own(set, operatorScope, "refused_metrics", "User-defined metrics that were refused, because they exceed the limit or "+
			"their name is taken.").Add(float64(clashes), labels)
	}
}
