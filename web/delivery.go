package web

import (
	"fmt"

	"github.com/weirstream/weir/flow"
)

// Delivery says how far the commits of a job's sinks lag. It is measured only in jobs that take periodic checkpoints, except for SinkError.
type Delivery struct {
	// CommitLag is the age in milliseconds of the oldest record that the job has read and not yet committed, and 0 if there is none. A
	// change of a captured database counts from its commit there, and any other record from its arrival at the sink.
	CommitLag int64 `json:"commit-lag"`
	// Sink names the sink that fails, or else the one with the oldest open commit.
	Sink string `json:"sink,omitempty"`
	// SinkError is its last error. It is empty once the sink has succeeded again.
	SinkError string `json:"sink-error,omitempty"`
	// CommitDue is when the checkpoint of its oldest open commit has completed.
	CommitDue flow.Time `json:"commit-due,omitempty"`
	// RetainedLog is how many bytes of log PostgreSQL keeps for the job's replication slot; of several slots, the most.
	RetainedLog *int64 `json:"retained-log,omitempty"`
}

// slowCommit is for how many milliseconds a commit is open before that is reported. Usual ones take less than a second.
const slowCommit = flow.Time(10_000)

// commitFault describes a sink that fails, or whose commit takes long. It returns nil if there is none.
func commitFault(j *Job, now flow.Time) (cause, *Finding) {
	switch d := j.Delivery; {
	case d == nil:
	case d.SinkError != "":
		return sinkFailing, &Finding{Kind: failed, Since: d.CommitDue, Page: "why",
			Text: fmt.Sprintf("This job cannot write to its sink %s: %s", d.Sink, errorLine(d.SinkError)),
			More: "It tries again, and restarts if the error stays." + commitLagText(j)}
	case d.CommitDue != 0 && now-d.CommitDue >= slowCommit && j.State != "RESTARTING" && j.State != "WAITING_FOR_SLOTS":
		return sinkBlocked, &Finding{Kind: failed, Since: d.CommitDue, Page: "why",
			Text: fmt.Sprintf("This job has waited %s for a commit of its sink %s.", spanText(int64(now-d.CommitDue)), d.Sink),
			More: "Look for locks and long statements in the target, and check the connection to it." + commitLagText(j)}
	}
	return cause{}, nil
}

// commitLagText is a sentence with a leading space, or empty if the lag is no more than the usual wait for a checkpoint.
func commitLagText(j *Job) string {
	if j.Delivery == nil || j.Delivery.CommitLag < int64(slowCommit) && j.Delivery.SinkError == "" || j.Delivery.CommitLag == 0 {
		return ""
	}
	return fmt.Sprintf(" The oldest record that is not committed is %s old.", spanText(j.Delivery.CommitLag))
}
