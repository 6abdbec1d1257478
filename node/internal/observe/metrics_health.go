package observe

import (
	"cmp"
	"slices"

	"github.com/weirstream/weir/metrics"
	"github.com/weirstream/weir/web"
)

// addHealth exports the judgement of jobs and tables. A job that has ended is included for as long as it has a problem.
func addHealth(set *metrics.Set, judged *web.Judgement, node []metrics.Label) {
	own(set, jobManagerScope, "lost_nodes", "Nodes that have stopped responding in the last 15 minutes, and have not returned.").
		Add(float64(len(judged.LostNodes)), node)
	jobs := healthFamilies{
		status: own(set, jobScope, "health", "Always 1, with the job's status in the label `status`."),
		cause:  own(set, jobScope, "problem", "1 for each problem of the job, with its code in the label `cause`; 0 with `none` otherwise."),
		lag:    own(set, jobScope, "lag", "Age in milliseconds of the oldest input that readers cannot see yet. Absent if it is unknown."),
	}
	retained := own(set, jobScope, "retained_log_bytes", "Bytes of log that PostgreSQL keeps for a job's replication slot; 0 if it has none.")
	for i, j := range judged.Jobs {
		if j.Status != web.StatusEnded || len(j.Causes) > 0 {
			labels := jobLabels(node, judged.Diagnoses[i].Job)
			jobs.record(j.Condition, labels)
			retained.Add(float64(*cmp.Or(j.RetainedLog, new(int64))), labels)
		}
	}
	tables := healthFamilies{
		status: own(set, tableScope, "health", "Always 1, with the table's status in the label `status`."),
		cause:  own(set, tableScope, "problem", "1 for each problem of the table, with its code in the label `cause`; 0 with `none` otherwise."),
		lag:    own(set, tableScope, "lag", "Age in milliseconds of the oldest input that queries cannot see yet. Absent if it is unknown."),
	}
	age := own(set, tableScope, "age", "Milliseconds since the table's last checkpoint or scheduled refresh. Absent while it has no rows.")
	freshness := own(set, tableScope, "freshness", "The table's FRESHNESS, in milliseconds.")
	size := own(set, tableScope, "size_bytes", "Bytes of the table's rows in its checkpoint.")
	for _, t := range judged.Tables {
		labels := withLabel(withLabel(node, "table_id", t.ID), "table_name", t.ShortName)
		tables.record(t.Condition, labels)
		freshness.Add(float64(t.Freshness), labels)
		size.Add(float64(t.Size), labels)
		if t.Refreshed != 0 {
			age.Add(float64(max(0, judged.Now-t.Refreshed)), labels)
		}
	}
}

type healthFamilies struct{ status, cause, lag *metrics.Family }

func (f healthFamilies) record(h web.Condition, labels []metrics.Label) {
	f.status.Add(1, withLabel(labels, "status", string(h.Status)))
	if h.Lag != web.UnknownLag {
		f.lag.Add(float64(h.Lag), labels)
	}
	if len(h.Causes) == 0 {
		f.cause.Add(0, withLabel(labels, "cause", "none"))
	}
	for i, c := range h.Causes {
		if !slices.ContainsFunc(h.Causes[:i], func(earlier web.Finding) bool { return earlier.Cause == c.Cause }) {
			f.cause.Add(1, withLabel(labels, "cause", c.Cause))
		}
	}
}

func withLabel(labels []metrics.Label, name, value string) []metrics.Label {
	return append(slices.Clip(labels), metrics.Label{Name: name, Value: value})
}
