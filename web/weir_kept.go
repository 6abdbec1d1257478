package web

import "context"

func init() {
	declare(
		route{
			method: get, path: "/weir/v1/checkpoints", leader: true, answer: getKept, out: KeptList{},
			doc: "The completed checkpoints in the store by job, including jobs that have ended.",
		},
		route{
			method: del, path: "/weir/v1/checkpoints/{job}", leader: true, answer: deleteKept, out: empty{},
			doc: "Removes the checkpoints of a job that has ended.",
		},
	)
}

// KeptCheckpoints are what the checkpoint store has of all jobs, those that have ended among them. Leader only. A Cluster may have it.
type KeptCheckpoints interface {
	Kept(ctx context.Context) ([]Kept, error)
	// DeleteKept removes the checkpoints of a job that has ended. Conflict when somebody needs them.
	DeleteKept(ctx context.Context, job string) error
}

var optionalKeptCheckpoints = declareOptional[KeptCheckpoints]("this node has no checkpoint store")

// TableJobPrefix begins the name of a job that refreshes a materialized table.
const TableJobPrefix = "materialized-table_"

// Kept are the completed checkpoints of one job.
type Kept struct {
	Job  string `json:"job"`
	Name string `json:"name"`
	// State is empty for a job that is not known any more, or is another cluster's.
	State  JobState `json:"state,omitempty"`
	Number int      `json:"number"`
	Size   int64    `json:"size"`   // bytes
	Newest int64    `json:"newest"` // when it was completed, in milliseconds since 1970
	// Resumed is when the last job ended that has started from one of them and completed none of its own; 0 if there is none. That job's
	// only state is here.
	Resumed int64 `json:"resumed,omitempty"`
	// Location of the newest one: what a job goes on from.
	Location string `json:"location"`
	// InUse says who needs the checkpoints: a job, a materialized table or a backup. It is empty if they can be removed.
	InUse string `json:"in-use,omitempty"`
}

// KeptList is the answer to GET /weir/v1/checkpoints.
type KeptList struct {
	Checkpoints []Kept `json:"checkpoints"`
}

func getKept(r *request) (reply, error) {
	c, err := optionalKeptCheckpoints.require(r)
	if err != nil {
		return reply{}, err
	}
	all, err := c.Kept(r.Context())
	if err != nil {
		return reply{}, err
	}
	return ok(KeptList{append([]Kept{}, all...)})
}

func deleteKept(r *request) (reply, error) {
	c, err := optionalKeptCheckpoints.require(r)
	if err != nil {
		return reply{}, err
	}
	if err := c.DeleteKept(r.Context(), r.PathValue("job")); err != nil {
		return reply{}, err
	}
	return ok(empty{})
}
