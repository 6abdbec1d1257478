package web

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
)

// isBottleneck follows the name of a vertex or an operator. The web UI adds since when.
const isBottleneck = "is the bottleneck"

// The shares of time from which a vertex counts as backpressured, and as busy. ui/src/history.tsx has the same for the past.
const (
	blockedShare = 0.3
	limitShare   = 0.8
	// saturatedShare is how busy a source is when it reads as fast as it can.
	saturatedShare = 0.95
	// skewed is how many times the mean the busiest subtask has of the records, for its keys to be named as the cause.
	skewed = 2
	// uneven is the same for a vertex whose other subtasks have time to spare. One of two never exceeds twice the mean.
	uneven = 1.5
	// hotShare is how much of a subtask's records a key has, to be named.
	hotShare = 0.3
	// starvedShare is the share of time that a job waits for a core before a neighbour is blamed.
	starvedShare = 0.2
	// neighbourShare is the least share of a node's cores that such a neighbour uses. Other processes may take most of the machine.
	neighbourShare = 0.05
)

// vertexLoad is how the subtasks of a vertex that run spend their time.
type vertexLoad struct {
	busy, blocked float64 // mean
	most          float64 // the busiest one's
	index         int     // of that
	skew          float64 // records of the one that has the most, by the mean
	running       int
	inbox         int     // frames that wait
	records       float64 // a second
}

func loadOf(v *Vertex) vertexLoad {
	l := vertexLoad{}
	records, most := 0.0, 0.0
	for i := range v.Subtasks {
		s := &v.Subtasks[i]
		if s.State != "RUNNING" {
			continue
		}
		l.running++
		l.inbox += s.Inbox
		l.busy += share(s.Busy)
		l.blocked += share(s.Backpressured)
		if s.Busy > l.most {
			l.most, l.index = share(s.Busy), s.Index
		}
		records += s.Recent.RecordsIn
		most = max(most, s.Recent.RecordsIn)
	}
	if l.running > 0 {
		l.busy /= float64(l.running)
		l.blocked /= float64(l.running)
	}
	if l.records = records; records > 0 {
		l.skew = most * float64(l.running) / records
	}
	return l
}

// holdsBack finds the bottleneck: a vertex whose inputs are backpressured while it is not. It returns nil if there is none.
func holdsBack(j *Job) *Finding {
	g, loads := topologyOf(j), map[string]vertexLoad{}
	for i := range j.Vertices {
		loads[j.Vertices[i].ID] = loadOf(&j.Vertices[i])
	}
	if f := waitsOutside(j, g, loads); f != nil {
		return f
	}
	worst := -1
	for i := range j.Vertices {
		id := j.Vertices[i].ID
		held := slices.ContainsFunc(g.inputs[id], func(from *Vertex) bool { return loads[from.ID].blocked >= blockedShare })
		if !held || loads[id].blocked >= blockedShare {
			continue
		}
		if worst < 0 || loads[id].most > loads[j.Vertices[worst].ID].most {
			worst = i
		}
	}
	if worst < 0 {
		return busySource(j, loads)
	}
	v := &j.Vertices[worst]
	l := loads[v.ID]
	f := &Finding{Kind: atLimit, Vertex: v.ID, Subject: v.Name, Text: fmt.Sprintf(isBottleneck+": it is busy %.0f%% of the time.", 100*l.busy)}
	if l.running > 1 && l.busy < limitShare && l.most >= limitShare {
		f.Text = fmt.Sprintf(isBottleneck+": subtask %d of %d is busy %.0f%% of the time.", l.index+1, len(v.Subtasks), 100*l.most)
	}
	if l.running > 1 && l.skew >= skewed && l.most >= limitShare {
		f.Text = fmt.Sprintf(isBottleneck+": subtask %d of %d is busy %.0f%% of the time, with %.1f times the average load.",
			l.index+1, len(v.Subtasks), 100*l.most, l.skew)
	}
	if l.records > 0 {
		f.More = fmt.Sprintf("Each record takes %s. ", shortText(l.busy*float64(l.running)/l.records))
	}
	blameOperator(f, v, l.most)
	if l.running > 1 && l.most >= limitShare && l.busy < limitShare*l.most && l.skew >= uneven {
		f.Cause = keySkew.code
	}
	if keys := v.Subtasks[l.index].HotKeys; len(keys) > 0 && keys[0].Share >= hotShare {
		hot := fmt.Sprintf("Key %s has %.0f%% of the records of subtask %d.", keys[0].Key, 100*keys[0].Share, l.index+1)
		if f.is(keySkew) {
			f.Text += " " + hot
		} else {
			f.More += hot + " "
		}
	}
	return f
}

// busySource finds a source whose own chain is the limit: no vertex is before it that could be blocked. nil is for none.
func busySource(j *Job, loads map[string]vertexLoad) *Finding {
	for _, v := range sourcesOf(j) {
		l := loads[v.ID]
		if l.most < saturatedShare {
			continue
		}
		f := &Finding{Kind: atLimit, Vertex: v.ID, Subject: v.Name,
			Text: fmt.Sprintf(isBottleneck+": it is busy %.0f%% of the time.", 100*l.most)}
		if f.More = "It completes no record: one of its calls may be stuck. "; v.Subtasks[l.index].Recent.Read > 0 {
			f.More = fmt.Sprintf("Each record takes %s. ", shortText(l.most/v.Subtasks[l.index].Recent.Read))
		}
		blameOperator(f, v, l.most)
		return f
	}
	return nil
}

// pendingOf is how many records wait in the splits that tell it.
func pendingOf(j *Job) (sum int64) {
	for i := range j.Vertices {
		for k := range j.Vertices[i].Subtasks {
			for _, x := range j.Vertices[i].Subtasks[k].Splits {
				if x.Lag != nil {
					sum += max(0, x.Lag.Pending)
				}
			}
		}
	}
	return sum
}

// findSplit names a split whose Lag matches; "" for none.
func findSplit(j *Job, matches func(*Lag) bool) string {
	for i := range j.Vertices {
		v := &j.Vertices[i]
		for k := range v.Subtasks {
			for _, x := range v.Subtasks[k].Splits {
				if x.Lag != nil && matches(x.Lag) {
					return fmt.Sprintf("split %s of %s", x.ID, v.Name)
				}
			}
		}
	}
	return ""
}

// waitsOutside finds a vertex that is blocked although all behind it have time and empty mailboxes. nil is for none.
func waitsOutside(j *Job, g *topology, loads map[string]vertexLoad) *Finding {
	for i := range j.Vertices {
		v := &j.Vertices[i]
		loaded := func(next *Vertex) bool {
			to := loads[next.ID]
			return to.inbox > 0 || to.most+to.blocked >= blockedShare
		}
		if l := loads[v.ID]; l.blocked >= limitShare && !slices.ContainsFunc(g.outputs[v.ID], loaded) {
			text := fmt.Sprintf(isBottleneck+": it waits %.0f%% of the time for asynchronous calls or the network.", 100*l.blocked)
			return &Finding{Kind: atLimit, Vertex: v.ID, Subject: v.Name, Text: text}
		}
	}
	return nil
}

// sourcesOf are the vertices without an input.
func sourcesOf(j *Job) []*Vertex {
	hasInput := make(map[string]bool, len(j.Vertices))
	for _, e := range j.Edges {
		hasInput[e.To] = true
	}
	var all []*Vertex
	for i := range j.Vertices {
		if !hasInput[j.Vertices[i].ID] {
			all = append(all, &j.Vertices[i])
		}
	}
	return all
}

// readsOf is how many records the sources of a job give a second.
func readsOf(j *Job) (sum float64) {
	for _, v := range sourcesOf(j) {
		for i := range v.Subtasks {
			if s := &v.Subtasks[i]; s.State == "RUNNING" {
				sum += cmp.Or(s.Recent.Read, s.PerSecond.Read) // a backpressured source reads in bursts
			}
		}
	}
	return sum
}

// plausible is how far event time may be from the clock for the distance to say something: records of long ago that are read
// again are not late.
const plausible = flow.Time(30 * 24 * 3600 * 1000)

// Behind is how far event time is behind the clock, in milliseconds; -1 where that says nothing.
func Behind(watermark, now flow.Time) int64 {
	if watermark == flow.MinTime || watermark == flow.MaxTime || now-watermark > plausible || watermark-now > plausible {
		return -1
	}
	return max(0, int64(now-watermark))
}

// behindOf is that of the subtask that is the least far.
func behindOf(j *Job, now flow.Time) int64 {
	behind := int64(-1)
	for i := range j.Vertices {
		for k := range j.Vertices[i].Subtasks {
			if s := &j.Vertices[i].Subtasks[k]; s.State == "RUNNING" && !s.Idle {
				behind = max(behind, Behind(s.Watermark, now))
			}
		}
	}
	return behind
}

// neighbourOf names the busiest other job on a node where j waits for a core. A job that uses far more waits for its own subtasks.
func (f *Facts) neighbourOf(j *Job) (found *Finding) {
	if j.Usage == nil || j.State != "RUNNING" {
		return nil
	}
	most := 0.0
	for _, own := range j.Usage.Nodes {
		if own.Waiting < starvedShare {
			continue
		}
		for _, other := range f.Jobs {
			if other.ID == j.ID || other.Usage == nil {
				continue
			}
			for _, n := range other.Usage.Nodes {
				if n.TaskManager == own.TaskManager && n.Cores > max(most, own.Cores/2, neighbourShare*float64(n.NodeCores)) {
					most, found = n.Cores, &Finding{Kind: atLimit, More: "Add a node, or lower the parallelism of that job.",
						Text: fmt.Sprintf("This job waits for CPU %.0f%% of the time: job %s uses %.1f of %s on %s.",
							100*own.Waiting, JobTitle(other.Name, other.TablesWritten), n.Cores,
							plural(n.NodeCores, "core"), n.TaskManager)}
				}
			}
		}
	}
	return found
}
