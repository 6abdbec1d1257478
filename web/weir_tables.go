package web

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"strconv"
	"time"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/security"
)

func init() {
	declare(
		route{
			method: get, path: "/weir/v1/tables/{table}", stream: streamTable, needs: tablePermission,
			polls: pollsTable, brief: asksForCheckpoint, out: media("application/x-ndjson"),
			doc: "The rows of a materialized table, as of the last completed checkpoint of its job. It is for SQL clients: rows are " +
				"in the binary form of the state.",
			outDoc: "Lines of JSON: first one with checkpoint, then some with rows, and last one with end or with error.",
			query: []param{
				{name: "id", kind: "string", doc: "The option id in the table's definition. Another one is answered with 409."},
				{name: "filter", kind: "string", doc: "The rows and columns of a scan, as JSON; {} for all. Without it or a key, no rows are sent."},
				{name: "key", kind: "string", doc: "A packed key, in base64url. It may be repeated."},
				{name: "at", kind: "string", doc: "The location of the checkpoint to read, from a recent answer; by default the latest."},
				{name: "hold", kind: "boolean", doc: "Keeps the checkpoint for ten seconds, as at does."},
				{name: "lsn", kind: "integer", doc: "A position in the source's log. If the table lacks it, its job is asked for a checkpoint."},
				{name: "after", kind: "string", doc: "Asks for a line with log, the position in the table's change log. If it has such a " +
					"position as its value, the rows are the changes after that, and there must be no filter or key."},
			},
		},
		route{
			method: post, path: "/weir/v1/tables/{table}", stream: streamTableByBody, needs: tablePermission,
			in: TableSelection{}, out: media("application/x-ndjson"),
			doc:    "The same as GET, for a filter or keys that do not fit into a URL.",
			outDoc: "Lines of JSON: first one with checkpoint, then some with rows, and last one with end or with error.",
		},
		route{
			method: del, path: "/weir/v1/jobs/{jobid}/tables/{table}", leader: true, answer: deleteTable, needs: onJob(security.Control),
			out: empty{},
			doc: "Deletes the checkpoints of a materialized table's job, which must have ended.",
		},
	)
}

// ScanTime bounds one scan of a materialized table.
const ScanTime = 10 * time.Minute

// TableReader reads materialized tables from the checkpoints of their jobs. A Cluster may have it.
type TableReader interface {
	// ReadTable calls sendRows with a checkpoint, then with its rows, and waits for a slow client. A call that begins
	// after another has returned never gets an older checkpoint, unless it asks for one.
	ReadTable(ctx context.Context, q TableQuery, sendRows func(TableMessage) error) error
	// DeleteTable succeeds if the job has no checkpoints. Leader only.
	DeleteTable(ctx context.Context, job, table string) error
}

var optionalTableReader = declareOptional[TableReader]("this node has no SQL, and so no materialized tables")

// TableQuery asks for rows of a materialized table.
type TableQuery struct {
	// Table is catalog.database.table, and ID the option id in its definition.
	Table, ID string
	// Filter is the JSON of a scan's filter. Without it and without Keys, only the checkpoint is sent.
	Filter string
	// Decoded may replace Filter by its value, which is then encoded only if it leaves the process.
	Decoded any
	// Keys are packed keys. Filter does not apply to them.
	Keys [][]byte
	// At is the TableCheckpoint.Location to read; "" for the latest.
	At string
	// Hold keeps the checkpoint for further reads, as At does.
	Hold bool
	// LSN has the job take a checkpoint if the table's is lower. The answer does not wait for that.
	LSN uint64
	// Log asks for a TableLog. With the position After, the rows are the changes since then.
	Log   bool
	After string
}

// HasFilter reports whether Filter or Decoded is set.
func (q TableQuery) HasFilter() bool { return q.Filter != "" || q.Decoded != nil }

// TableSelection is the body of POST /weir/v1/tables/{table}. Its fields are the parameters of GET.
type TableSelection struct {
	ID     string   `json:"id,omitempty"`
	Filter string   `json:"filter,omitempty"`
	Keys   [][]byte `json:"keys,omitempty"`
	At     string   `json:"at,omitempty"`
	Hold   bool     `json:"hold,omitempty"`
}

// TableMessage is one line of the answer to GET /weir/v1/tables/{table}.
type TableMessage struct {
	Checkpoint *TableCheckpoint `json:"checkpoint,omitempty"`
	Rows       []byte           `json:"rows,omitempty"`
	Log        *TableLog        `json:"log,omitempty"`
	// End says that all rows were sent.
	End bool `json:"end,omitempty"`
	// Error ends the answer, and Status is the HTTP status that it would have had.
	Error  string `json:"error,omitempty"`
	Status int    `json:"status,omitempty"`
}

// TableFailure is the message that ends a read with an error.
func TableFailure(err error) TableMessage {
	return TableMessage{Error: secret.Scrub(err.Error()), Status: status(err)}
}

// TableLog is the position of a checkpoint in the change log of a table.
type TableLog struct {
	Position string `json:"position"`
	// Gap says that the log lacks some of the changes that were asked for. None are sent then.
	Gap bool `json:"gap,omitempty"`
	// Traces lists the traced changes, for a job that follows the table.
	Traces string `json:"traces,omitempty"`
}

// Apply adds a message to the result of a read. It calls rows if the message has some.
func (m *TableMessage) Apply(at *TableCheckpoint, rows func([]byte) error) error {
	if m.Checkpoint != nil {
		*at = *m.Checkpoint
	}
	if m.Log != nil {
		at.Log = *m.Log
	}
	if len(m.Rows) > 0 {
		return rows(m.Rows)
	}
	return nil
}

// TableCheckpoint is the checkpoint that a materialized table is read from.
type TableCheckpoint struct {
	Job string `json:"job"`
	// Location is empty if the job has no checkpoint.
	Location  string `json:"location,omitempty"`
	Completed int64  `json:"completed,omitempty"` // in milliseconds since 1970
	// Expires is when the rows of a scheduled table are overdue, in milliseconds since 1970.
	Expires int64 `json:"expires,omitempty"`
	// State is that of the job. It is empty if the job ended so long ago that the cluster has forgotten it.
	State JobState `json:"state,omitempty"`
	// Replacing says that the job has ended because a statement is about to start its successor.
	Replacing bool `json:"replacing,omitempty"`
	// Filling says why the checkpoint does not have the complete table. No rows are sent then.
	Filling string `json:"filling,omitempty"`
	// Failing says that the table lacks only the rows for which its query, or one beneath it, fails. Filling is set too, and Stale has
	// one of the errors.
	Failing bool `json:"failing,omitempty"`
	// Stale says why the rows lack input for another reason than the table's freshness, also in a table beneath it. StaleJob
	// is the job whose own status may say more.
	Stale    string `json:"stale,omitempty"`
	StaleJob string `json:"stale-job,omitempty"`
	// ErrorOf is the full name of the table whose error Stale includes; "" for none.
	ErrorOf string `json:"error-of,omitempty"`
	// LSN is the position in PostgreSQL's log up to which the rows have all commits. It is 0 unless the table follows exactly one
	// replication slot, and no other job.
	LSN uint64 `json:"lsn,omitempty"`
	// Lag is the time from the source's last commit to the first checkpoint that had it, in milliseconds; 0 if it is not known.
	Lag int64 `json:"lag,omitempty"`
	// Size is that of the checkpoint's files with the rows, in bytes.
	Size int64 `json:"size,omitempty"`
	// Next is set while the table, or another of its job, is being filled again. It describes the job's own last checkpoint, and
	// Location is then that of the previous rows.
	Next *TableCheckpoint `json:"next,omitempty"`
	// Layout is set in an answer without rows, if the table is complete.
	Layout *TableLayout `json:"layout,omitempty"`
	// Log comes in a later message.
	Log TableLog `json:"-"`
}

// TableLayout tells another node where a checkpoint has the rows of a table.
type TableLayout struct {
	// UID is that of the operator, and Format the name of the rows' encoding.
	UID    string `json:"uid"`
	Format string `json:"format"`
	// Columns has the physical type of each column. The reader knows only the first Known of them, unless that is 0.
	Columns []int `json:"columns"`
	Known   int   `json:"known,omitempty"`
}

// tablePermission is to use the table in the path. A TableReader sends only state that was written as that table.
func tablePermission(r *request) security.Permission {
	return security.Permission{Action: security.Use, Kind: security.Table, Name: r.PathValue("table")}
}

// pollsTable is the route.polls of a table. A subscriber asks several times a second, and another node before each of its reads.
func pollsTable(r *request) bool {
	return r.URL.Query().Get("after") != "" || r.forwarded() && asksForCheckpoint(r)
}

// asksForCheckpoint reports whether a request for a table gets no rows.
func asksForCheckpoint(r *request) bool {
	q := r.URL.Query()
	return q.Get("filter") == "" && q.Get("after") == "" && !q.Has("key")
}

func streamTable(w http.ResponseWriter, r *request) error {
	values := r.URL.Query()
	q := TableQuery{Table: r.PathValue("table"), ID: values.Get("id"), Filter: values.Get("filter"), At: values.Get("at")}
	lsn, err := strconv.ParseUint(cmp.Or(values.Get("lsn"), "0"), 10, 64)
	if err != nil {
		return Invalidf("lsn=%.64q: it must be a decimal number", values.Get("lsn"))
	}
	q.LSN, q.Log, q.After, q.Hold = lsn, values.Has("after"), values.Get("after"), values.Get("hold") == "true"
	for _, text := range values["key"] {
		key, err := base64.RawURLEncoding.DecodeString(text)
		if err != nil {
			return Invalidf("key=%.64q: it must be in base64url, without padding", text)
		}
		q.Keys = append(q.Keys, key)
	}
	return r.sendTable(w, q)
}

func streamTableByBody(w http.ResponseWriter, r *request) error {
	var s TableSelection
	if err := r.decode(&s, true); err != nil {
		return err
	}
	return r.sendTable(w, TableQuery{Table: r.PathValue("table"), ID: s.ID, Filter: s.Filter, Keys: s.Keys, At: s.At, Hold: s.Hold})
}

func (r *request) sendTable(w http.ResponseWriter, q TableQuery) error {
	c, err := optionalTableReader.require(r)
	if err == nil && r.forwarded() { // the sender takes this node for the leader (I2)
		err = r.server.leading(r)
	}
	if err != nil {
		return err
	}
	begun, out := false, json.NewEncoder(w)
	send := func(m TableMessage) error {
		if !begun {
			w.Header().Set("Content-Type", "application/x-ndjson")
			w.Header().Set("Cache-Control", "no-store")
		}
		if len(m.Rows) > 0 {
			r.event().Action = security.Use // see route.polls
		}
		if m.Checkpoint != nil {
			m.Checkpoint = edited(m.Checkpoint, r.errorFilter().Table)
		}
		begun = true
		if err := out.Encode(m); err != nil || m.Checkpoint == nil || q.Filter == "" {
			return err
		}
		// A scan may find no row for longer than a node that forwards it waits for the headers.
		return http.NewResponseController(w).Flush()
	}
	last := TableMessage{End: true}
	if err := c.ReadTable(r.Context(), q, send); err != nil && !begun {
		return err
	} else if err != nil {
		last = TableFailure(err)
	}
	_ = send(last) // a client that has gone needs no answer
	return nil
}

func deleteTable(r *request) (reply, error) {
	c, err := optionalTableReader.require(r)
	if err != nil {
		return reply{}, err
	}
	id, err := r.jobID() // the job that the request was authorized for
	if err != nil && status(err) == http.StatusNotFound {
		id, err = r.PathValue("jobid"), nil // checkpoints outlive the record of their job
	}
	if err == nil {
		err = c.DeleteTable(r.Context(), id, r.PathValue("table"))
	}
	if err != nil {
		return reply{}, err
	}
	return ok(empty{})
}
