package web

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/units"
)

// This file finds the faults of what a job depends on: its checkpoint store, the nodes and their disks, and the producers of its input.

const (
	// overdueAfter is the least time, in milliseconds, after which a checkpoint is overdue. Usual ones take a few seconds.
	overdueAfter = flow.Time(30_000)
	// overdueFactor is how many times longer than expected an overdue checkpoint takes.
	overdueFactor = 3
	// sourceSilentAfter is for how many milliseconds a source reads nothing before that is reported.
	sourceSilentAfter = flow.Time(60_000)
	// lateLately is for how many milliseconds a late record is reported. It is the range of the alert.
	lateLately = flow.Time(5 * 60_000)
	// fullDisk is the free space, in bytes, below which a disk counts as full, unless that is a tenth of it. Raft's log and the files of
	// state grow by several megabytes at a time.
	fullDisk = 32 << 20
)

// Disk is the file system of one of a node's directories.
type Disk struct {
	// Use is data or checkpoint.
	Use, Path        string
	Available, Total int64 // in bytes
}

// Full reports whether writes fail for lack of space, or are about to.
func (d Disk) Full() bool { return d.Available < min(fullDisk, d.Total/10) }

func (d Disk) String() string {
	return fmt.Sprintf("the disk of the %s directory %s is full (%s of %s are free)", d.Use, d.Path, units.Size(d.Available),
		units.Size(d.Total))
}

// DiskWatcher is a Cluster that knows the disks of its own node.
type DiskWatcher interface {
	// Disks returns the latest readings. It never waits.
	Disks() []Disk
}

// PeerDiskWatcher is a Cluster that hears of the disks of other nodes.
type PeerDiskWatcher interface {
	// FullNodes names the live nodes whose data directory is on a full disk.
	FullNodes() []string
}

// ElectionWatcher is a Cluster that may know why its node has no leader.
type ElectionWatcher interface {
	// WhyNoLeader returns the faults of this node that may be the cause, or "".
	WhyNoLeader() string
}

var optionalElectionWatcher = declareOptional[ElectionWatcher]("")

// explainNoLeader adds to a NotLeader without a leader what this node knows of the cause. It returns other errors unchanged.
func (s *Server) explainNoLeader(err error) error {
	w, knows := optionalElectionWatcher.lookup(s)
	if to, ok := errors.AsType[*NotLeader](err); !ok || !knows || to.Leader != "" {
		return err
	}
	if why := w.WhyNoLeader(); why != "" {
		return Unavailablef("the cluster has no leader right now: more than half of its jobmanager nodes must live and be able to "+
			"write; on this node, %s; ask again", why)
	}
	return err
}

// fullDisks reports those of the leader, and those of the nodes that run a job. With nil it reports all.
func (f *Facts) fullDisks(j *Job) (all []Finding) {
	add := func(node, disk string) {
		all = append(all, Finding{Kind: failed, Subject: node, Text: "lacks space: " + disk + ".", More: "Free some space, or enlarge the disk."})
	}
	for _, d := range f.Disks {
		if d.Full() {
			add(f.Leader, d.String())
		}
	}
	for _, node := range f.FullNodes {
		if node != f.Leader && (j == nil || hasSubtaskOn(j, node)) {
			add(node, "the disk of its data directory is full")
		}
	}
	return all
}

func hasSubtaskOn(j *Job, node string) bool {
	return slices.ContainsFunc(j.Vertices, func(v Vertex) bool {
		return slices.ContainsFunc(v.Subtasks, func(s Subtask) bool { return s.TaskManager == node })
	})
}

// LossHistory is a Cluster that remembers the nodes that have died.
type LossHistory interface {
	// LostNodes are those that have not come back.
	LostNodes() []LostNode
}

// LostNode is a node that went away without saying so.
type LostNode struct {
	Name, NodeID string
	Slots        int
	Since        flow.Time
}

// lostLately is for how many milliseconds a dead node is reported. Another may have taken its place for good.
const lostLately = flow.Time(15 * 60_000)

func (f *Facts) lostNodes() (all []Finding) {
	for _, n := range f.Lost {
		if f.Now-n.Since < lostLately {
			all = append(all, Finding{Kind: failed, Subject: n.Name, Since: n.Since,
				Text: fmt.Sprintf("no longer responds. It had %s.", plural(n.Slots, "slot"))})
		}
	}
	return all
}

func fallbackFault(j *Job) *Finding {
	if j.Fallback == nil {
		return nil
	}
	return &Finding{Kind: failed, Text: "This job may have duplicated output: " + firstLine(j.Fallback.Cause), Since: j.Fallback.Time,
		More: "Check its output, and the store with weir checkpoints verify.", Page: "failures"}
}

func deletionFault(c *Checkpoints) *Finding {
	u := c.Undeleted
	if u == nil {
		return nil
	}
	return &Finding{Kind: failed, Text: "This job cannot delete its old checkpoints: " + firstLine(u.Cause), Since: u.Since,
		More: fmt.Sprintf("The store %s grows, by %s so far. Check the permission to delete, and object locks.", c.Settings.Storage,
			plural(u.Number, "checkpoint")), Page: "checkpoints"}
}

// checkpointFault describes checkpoints that fail, or one that is overdue. It returns nil if they complete.
func checkpointFault(j *Job, c *Checkpoints, now flow.Time) (f *Finding, failing bool) {
	if j.State != "RUNNING" {
		return nil, false
	}
	var pending *Checkpoint
	var failures []*Checkpoint // since the last completed one, the newest first
	for i := range c.History {
		switch k := &c.History[i]; {
		case k.Savepoint || c.Completed != nil && k.ID <= c.Completed.ID:
		case k.Status == InProgress:
			pending = k
		case k.Status == Failed:
			failures = append(failures, k)
		}
	}
	f = &Finding{Kind: failed, Page: "checkpoints"}
	last, usual, quietSince := "No checkpoint has completed yet.", flow.Time(0), j.Changed
	if k := c.Completed; k != nil {
		last = fmt.Sprintf("The last one completed %s ago.", spanText(int64(now-k.Completed)))
		usual, quietSince = k.Completed-k.Triggered, max(quietSince, k.Completed)
	}
	advice := fmt.Sprintf("Check the checkpoint store %s.", c.Settings.Storage)
	pause := flow.Time(max(c.Settings.Interval, c.Settings.IdleInterval, c.Settings.BacklogInterval, c.Settings.MinPause))
	switch {
	case len(failures) > 0 && failures[0].FailedAt > j.Changed: // a restart aborts one, which is no fault
		f.Text, f.Since = "This job cannot complete checkpoints: "+firstLine(failures[0].Cause), failures[len(failures)-1].FailedAt
		f.More = fmt.Sprintf("%s in a row failed, the last being %d. %s %s", plural(len(failures), "checkpoint"), failures[0].ID, last, advice)
		return f, true
	case pending != nil && now-pending.Triggered >= max(overdueAfter, overdueFactor*usual):
		f.Text = fmt.Sprintf("This job has waited %s for checkpoint %d: %s.", spanText(int64(now-pending.Triggered)), pending.ID,
			awaitedBy(j, pending))
		f.Since = pending.Triggered
		if v := busyBeforeAcknowledging(j, pending); v != nil {
			advice = v.Name + " is busy all the time. If it writes to another system, look for a lock there."
		}
	case pending == nil && c.Completed != nil && c.Settings.Interval > 0 && now-quietSince >= max(overdueAfter, overdueFactor*pause):
		f.Text = fmt.Sprintf("This job has started no checkpoint for %s, though their interval is %s.", spanText(int64(now-quietSince)),
			spanText(c.Settings.Interval))
		f.Since = quietSince
	default:
		return nil, false
	}
	f.More = last + " " + advice
	if len(failures) > 0 {
		f.More += fmt.Sprintf(" Checkpoint %d failed: %s", failures[0].ID, firstLine(failures[0].Cause))
	}
	return f, false
}

// busyBeforeAcknowledging returns the last vertex that a checkpoint waits for and that is fully busy, or nil. A sink is so while it
// waits for its target, whereas an upload to the checkpoint store keeps no subtask busy.
func busyBeforeAcknowledging(j *Job, k *Checkpoint) (busy *Vertex) {
	for i := range j.Vertices {
		v := &j.Vertices[i]
		acknowledged := slices.ContainsFunc(k.Vertices, func(p CheckpointVertex) bool { return p.ID == v.ID && p.Acked >= p.Subtasks })
		if k.Acked < k.Subtasks && !acknowledged && loadOf(v).most >= limitShare {
			busy = v
		}
	}
	return busy
}

// awaitedBy says what a checkpoint in progress still needs.
func awaitedBy(j *Job, k *Checkpoint) string {
	if k.Acked >= k.Subtasks {
		return "all subtasks have acknowledged it, but its manifest is not stored yet"
	}
	text := fmt.Sprintf("%d of %s acknowledged it", k.Acked, plural(k.Subtasks, "subtask"))
	for i := range j.Vertices {
		v := &j.Vertices[i]
		if slices.ContainsFunc(k.Vertices, func(p CheckpointVertex) bool { return p.ID == v.ID && p.Acked < p.Subtasks }) {
			return text + ", and " + v.Name + " is the first that has not"
		}
	}
	return text
}

// silentSources lists the running sources that read nothing although nothing holds them back.
func silentSources(j *Job, now flow.Time) (all []Finding) {
	for _, v := range sourcesOf(j) {
		since, pending := runningSince(v), int64(0)
		if l := loadOf(v); since == 0 || len(v.Operators) == 0 || l.blocked >= blockedShare || l.most >= limitShare {
			continue
		}
		since = max(since, v.Operators[0].Received, v.Operators[0].Emitted)
		for i := range v.Subtasks {
			for _, x := range v.Subtasks[i].Splits {
				if since = max(since, x.Moved); x.Lag != nil {
					pending += max(0, x.Lag.Pending)
				}
			}
		}
		if now-since < sourceSilentAfter {
			continue
		}
		f := Finding{Kind: calm, Vertex: v.ID, Subject: cmp.Or(v.Operators[0].Name, v.Name), Since: since, Page: "why",
			Text: "has read nothing for " + spanText(int64(now-since)) + ".",
			More: "If input is expected, check its producer, and the connection to its server."}
		if pending > 0 {
			f.Text = strings.TrimSuffix(f.Text, ".") + ", though " + units.Count(pending) + " records are pending."
			f.More = "Check the connection to its server, open transactions of its producers, and watermark alignment."
		}
		all = append(all, f)
	}
	return all
}

// isSilent reports whether all sources of a job are silent. One of several may well be quiet.
func isSilent(j *Job, now flow.Time) bool {
	n := len(silentSources(j, now))
	return n > 0 && n == len(sourcesOf(j))
}

func blockedSource(j *JobFacts) *Finding {
	if len(j.SourceWaits) == 0 {
		return nil
	}
	return &Finding{Kind: failed, Text: "This job cannot read a table: " + j.SourceWaits[0] + ".", Since: j.UnreadSince, Page: "tables",
		More: strings.Join(j.SourceWaits[1:], "\n")}
}

// awaitedSlot reports a source whose replication slot is still being created, well after the start of its subtask.
func awaitedSlot(j *Job, now flow.Time) *Finding {
	for _, v := range sourcesOf(j) {
		for i := range v.Subtasks {
			s := &v.Subtasks[i]
			if now-s.Started >= transitionTime && slices.ContainsFunc(s.Splits, func(x Split) bool { return x.Lag != nil && x.Lag.CreatesSlot }) {
				return &Finding{Kind: failed, Text: "This job reads nothing, because its replication slot is still being created.", Since: s.Started,
					More: "PostgreSQL waits for all transactions that have written, in any of its databases. End those that have a " +
						"backend_xid in pg_stat_activity, and those in pg_prepared_xacts."}
			}
		}
	}
	return nil
}

func uncheckedSource(j *JobFacts) *Finding {
	split := findSplit(j.Job, func(l *Lag) bool { return l.TypesUnchecked })
	if split == "" || j.State != "RUNNING" {
		return nil
	}
	return &Finding{Kind: failed, Text: "This job cannot check whether collations and enums have changed, in " + split + ".",
		More: "Its log has the error. Let the catalog's user open another connection to the database."}
}

// droppedRecords names the vertex that has dropped the most late records, if the job has dropped one lately.
func droppedRecords(j *JobFacts, now flow.Time) (f *Finding) {
	if j.LateAt == 0 || now-j.LateAt >= lateLately {
		return nil
	}
	most := int64(0)
	for i := range j.Vertices {
		v, late := &j.Vertices[i], int64(0)
		for k := range v.Subtasks {
			late += v.Subtasks[k].LateDropped
		}
		if late > most {
			most, f = late, &Finding{Kind: timeHeld, Vertex: v.ID, Subject: v.Name, Page: "why",
				Text: fmt.Sprintf("drops late records: %s so far, the last one %s ago.", units.Count(late), spanText(int64(now-j.LateAt))),
				More: "Check the clocks of the producers, or increase the watermark's delay."}
		}
	}
	return f
}
