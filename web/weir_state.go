package web

import (
	"context"
	"encoding/json"

	"github.com/weirstream/weir/security"
)

func init() {
	declare(
		route{
			method: get, path: "/weir/v1/jobs/{jobid}/state", leader: true, answer: getStateView, needs: onJob(security.State),
			out: StateView{},
			doc: "The states of a job, or the entries of one, as of its last completed checkpoint.",
			query: []param{
				{name: "operator", kind: "string", doc: "A UID or a prefix of one. If omitted, the states are listed."},
				{name: "state", kind: "string", doc: "Optional if the operator has only one state."},
				{name: "key", kind: "string", doc: "A string or an integer as plain text, any other key as JSON."},
				{name: "limit", kind: "integer", doc: "The maximum number of entries, 1 to 1,000,000; 1,000 by default. A response has at " +
					"most 32 MiB of them."},
			},
		},
	)
}

// StateReader reads the state of a job from its last completed checkpoint. Leader only. A Cluster may have it.
type StateReader interface {
	// ReadState is a Conflict for a job without a checkpoint, and NotFound for a name that finds no state.
	ReadState(ctx context.Context, job string, q StateQuery) (StateView, error)
}

var optionalStateReader = declareOptional[StateReader]("this node has no checkpoint store")

// StateQuery says which state of a job is wanted.
type StateQuery struct {
	// Operator is a UID or its beginning. Without one the states are listed.
	Operator string
	// State may be empty if the operator has only one.
	State string
	// Key is a text or an integer as it is, and any other key as JSON. nil asks for all keys.
	Key *string
	// Limit is the most entries that are wanted; 0 is DefaultStateEntries.
	Limit int
}

// Limits of the entries in one answer. The leader holds an answer in memory; `node inspect` prints a state of any size.
const (
	DefaultStateEntries = 1000
	MaxStateEntries     = 1_000_000
	MaxStateBytes       = 32 << 20
)

// StateView is the answer to GET /weir/v1/jobs/{jobid}/state.
type StateView struct {
	Checkpoint int64  `json:"checkpoint"`
	Completed  int64  `json:"completed"` // in milliseconds since 1970
	Location   string `json:"location"`
	// States is the answer to a query without an operator, Entries to one with it.
	States  []StoredState     `json:"states,omitempty"`
	Entries []json.RawMessage `json:"entries,omitempty"`
	// More says that a limit has cut the entries short.
	More bool `json:"more,omitempty"`
}

// StoredState is what one operator keeps under one name.
type StoredState struct {
	Step     string `json:"step"`
	Operator string `json:"operator"`
	Title    string `json:"title,omitempty"` // what people call the operator
	Name     string `json:"state"`
	Format   string `json:"format"`
	Entries  int64  `json:"entries"` // -1 if only the program could count them
	Bytes    int64  `json:"bytes"`
	// Estimated says that both numbers are projected from some of the key groups.
	Estimated bool `json:"estimated,omitempty"`
}

func getStateView(r *request) (reply, error) {
	c, err := optionalStateReader.require(r)
	if err != nil {
		return reply{}, err
	}
	id, err := r.jobID()
	if err != nil {
		return reply{}, err
	}
	values := r.URL.Query()
	q := StateQuery{Operator: values.Get("operator"), State: values.Get("state")}
	if values.Has("key") {
		q.Key = new(values.Get("key"))
	}
	if q.Operator == "" && (q.State != "" || q.Key != nil) {
		return reply{}, Invalidf("a state or a key needs an operator: ask without them for the list")
	}
	if q.Limit, err = r.number("limit", DefaultStateEntries, 1, MaxStateEntries); err != nil {
		return reply{}, err
	}
	view, err := c.ReadState(r.Context(), id, q)
	if err != nil {
		return reply{}, err
	}
	return ok(view)
}
