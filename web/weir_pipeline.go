package web

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/security"
)

func init() {
	const path = "/weir/v1/jobs/{jobid}/pipeline"
	declare(
		route{
			method: get, path: path, leader: true, answer: getPipeline, out: Pipeline{},
			doc: "The tables of a pipeline, as of its last checkpoint.",
		},
		route{
			method: post, path: path + "/tables/{source}/reload", leader: true, answer: postReload, needs: onJob(security.Control),
			in: ReloadRequest{}, status: http.StatusAccepted, out: Triggered{},
			doc: "Trigger a new copy of one table of a pipeline, which also resumes a stopped table. It is done when the copy has begun.",
		},
		route{
			method: post, path: path + "/verify", leader: true, stream: streamComparison, needs: onJob(security.State),
			in: ComparisonRequest{}, out: media("application/x-ndjson"),
			doc:    "Compares the tables of a pipeline with their targets while it runs, and names the keys that differ.",
			outDoc: "Lines of JSON: some with progress, and last one with result or with error.",
		},
	)
}

// Pipelines is a Cluster that runs pipeline files. Leader only.
type Pipelines interface {
	Pipeline(ctx context.Context, job string) (Pipeline, error)
	// ReloadTable returns when a completed checkpoint has the request. A request with the same id is carried out once.
	ReloadTable(ctx context.Context, job, table, id string) error
	// CompareTables compares all tables if none is named. A difference is a result, not an error.
	CompareTables(ctx context.Context, job string, tables []string, progress func(ComparisonProgress)) ([]TableComparison, error)
}

var optionalPipelines = declareOptional[Pipelines]("this node runs no pipelines")

// Pipeline is the response to GET /weir/v1/jobs/{jobid}/pipeline.
type Pipeline struct {
	// Checkpoint is the one that the tables are described by; 0 if the job has none.
	Checkpoint int64     `json:"checkpoint"`
	Completed  flow.Time `json:"completed" schema:"time"`
	// Stalled is the error after which the source is trying to connect again.
	Stalled string          `json:"stalled,omitempty"`
	Tables  []PipelineTable `json:"tables"` // by name
	// Warnings name the tables of which the source's log can lack changes, and the targets that had rows before the job.
	Warnings []string `json:"warnings,omitempty"`
	// Leftovers says what remains on the source when the job has ended, and how to remove it.
	Leftovers string `json:"leftovers,omitempty"`
	// Delivery is as of now, not of the checkpoint. It is missing once the job has ended.
	Delivery *Delivery `json:"delivery,omitempty"`
}

// PipelineTable is one table of a pipeline's source.
type PipelineTable struct {
	Name    string   `json:"name"`
	Targets []string `json:"targets,omitempty"`
	// Kind says what the targets are: a mirror equals the table, an archive also keeps rows that the table has lost, and a log has its
	// changes.
	Kind  string `json:"kind,omitempty" enum:"mirror,archive,log"`
	Phase string `json:"phase" enum:"waiting,copying,catching-up,following,copied,stopped"`
	// Rows counts the rows of its newest snapshot, of about EstimatedRows.
	Rows          int64 `json:"rows"`
	EstimatedRows int64 `json:"estimated-rows,omitempty"`
	// Changes counts its inserts, updates and deletes. The last was committed at Changed, and read Lag milliseconds later.
	Changes int64 `json:"changes"`
	Changed int64 `json:"changed,omitempty" schema:"time"`
	Lag     int64 `json:"lag"`
	// SchemaChange describes its last schema change, which was read at SchemaChanged.
	SchemaChange  string `json:"schema-change,omitempty"`
	SchemaChanged int64  `json:"schema-changed,omitempty" schema:"time"`
	// Reason says why it is stopped, and Since from when. Its targets get no changes until it is reloaded. A user who may read
	// neither the job's state nor its traces gets a fixed text, because a reason may quote a row.
	Reason string `json:"reason,omitempty"`
	Since  int64  `json:"since,omitempty" schema:"time"`
	// Resumes says that a stopped table needs no reload, because the job copies it as soon as it can.
	Resumes bool `json:"resumes,omitempty"`
}

// ReloadRequest is the body of POST /weir/v1/jobs/{jobid}/pipeline/tables/{source}/reload.
type ReloadRequest struct {
	// Trigger, 32 hex digits of the client's own, makes the request safe to repeat.
	Trigger string `json:"trigger-id,omitempty" schema:"hexID"`
}

// ComparisonRequest is the body of POST /weir/v1/jobs/{jobid}/pipeline/verify.
type ComparisonRequest struct {
	// Tables are names of the source's tables, or of targets. The default is all.
	Tables []string `json:"tables,omitempty"`
}

// ComparisonMessage is one line of the response to it.
type ComparisonMessage struct {
	Progress *ComparisonProgress `json:"progress,omitempty"`
	Result   []TableComparison   `json:"result,omitempty"`
	// Error ends the response, and Status is the HTTP status that it would have had.
	Error  string `json:"error,omitempty"`
	Status int    `json:"status,omitempty"`
}

// ComparisonProgress says what a comparison is doing.
type ComparisonProgress struct {
	Step string `json:"step"`
	Rows int64  `json:"rows"` // read in this step
	// Done of Total targets have been read once.
	Done  int `json:"done"`
	Total int `json:"total"`
}

// TableComparison is the result for one target.
type TableComparison struct {
	Target  string   `json:"target"`
	Sources []string `json:"sources"`
	// SourceRows have passed the transforms. The two are counted at different times, so changes in flight make them differ.
	SourceRows int64 `json:"source-rows"`
	TargetRows int64 `json:"target-rows"`
	// Differing counts the keys that differ, and Changing those that were left out because they changed at each recheck.
	Differing int64 `json:"differing"`
	Changing  int64 `json:"changing"`
	// Partial says that so many keys differ that a part of the table was not compared.
	Partial bool `json:"partial,omitempty"`
	// Differences has at most 1,000 of the keys that differ.
	Differences []RowDifference `json:"differences,omitempty"`
	// Uncompared names the columns that were left out.
	Uncompared []string `json:"uncompared,omitempty"`
	// Problem says why the target could not be compared.
	Problem string `json:"problem,omitempty"`
}

// RowDifference is a key whose rows differ, with their number on each side. In a table without a key, Key is the row.
type RowDifference struct {
	Key        string `json:"key"`
	SourceRows int64  `json:"source-rows"`
	TargetRows int64  `json:"target-rows"`
}

// pipelines decodes the body of a request about the job in its path.
func (r *request) pipelines(body any) (p Pipelines, job string, err error) {
	if p, err = optionalPipelines.require(r); err != nil {
		return nil, "", err
	}
	if job, err = r.jobID(); err != nil {
		return nil, "", err
	}
	return p, job, r.decode(body, true)
}

func getPipeline(r *request) (reply, error) {
	p, job, err := r.pipelines(&empty{})
	if err != nil {
		return reply{}, err
	}
	out, err := p.Pipeline(r.Context(), job)
	if err != nil {
		return reply{}, err
	}
	j, err := r.cluster().Job(r.Context(), job)
	if err != nil {
		return reply{}, err
	}
	if !j.State.Terminal() {
		out.Delivery = cmp.Or(j.Delivery, &Delivery{})
	}
	if !r.maySeeRecords(&j) {
		out.Tables = withoutReasons(out.Tables)
	}
	if r.errorFilter().hidesJob(j.ID) {
		hideText(&out.Stalled)
	}
	out.Tables = append([]PipelineTable{}, out.Tables...)
	return ok(out)
}

// hiddenReason replaces an error, for a user who may not see records.
const hiddenReason = "the reason may quote a row, and needs the permission state or trace"

// withoutReasons returns a copy of tables that does not say why they are stopped.
func withoutReasons(tables []PipelineTable) []PipelineTable {
	tables = slices.Clone(tables)
	for i := range tables {
		if tables[i].Reason != "" {
			tables[i].Reason = hiddenReason
		}
	}
	return tables
}

func postReload(r *request) (reply, error) {
	var b ReloadRequest
	p, _, err := r.pipelines(&b)
	if err != nil {
		return reply{}, err
	}
	table, id := r.PathValue("source"), cmp.Or(b.Trigger, newHexID())
	work := func(ctx context.Context, job string) (string, error) { return "", p.ReloadTable(ctx, job, table, id) }
	if _, err := r.begin(id, reloadTrigger, work); err != nil {
		return reply{}, err
	}
	return accepted(Triggered{id})
}

func streamComparison(w http.ResponseWriter, r *request) error {
	var b ComparisonRequest
	p, job, err := r.pipelines(&b)
	if err != nil {
		return err
	}
	begun := false
	send := func(m ComparisonMessage) {
		begun = true
		w.Header().Set("Content-Type", "application/x-ndjson")
		if json.NewEncoder(w).Encode(m) == nil { // a client that has gone ends the context
			_ = http.NewResponseController(w).Flush() // likewise
		}
	}
	result, err := p.CompareTables(r.Context(), job, b.Tables, func(at ComparisonProgress) { send(ComparisonMessage{Progress: &at}) })
	switch {
	case err == nil:
		send(ComparisonMessage{Result: result})
	case begun:
		send(ComparisonMessage{Error: secret.Scrub(err.Error()), Status: status(err)})
	default:
		return err
	}
	return nil
}

// stoppedTables reports the tables that a pipeline no longer copies. It returns nil if there is none.
func stoppedTables(j *Job) *Finding {
	if len(j.StoppedTables) == 0 {
		return nil
	}
	t, others := j.StoppedTables[0], ""
	if n := len(j.StoppedTables) - 1; n > 0 {
		others = " and " + plural(n, "other table")
	}
	advice := fmt.Sprintf("Remove the cause, and copy the table again with weir pipeline reload %s %s.", j.ID, t.Name)
	if t.Resumes { // a needless reload would cost an archive its rows
		advice = "Remove the cause. The job then copies the table by itself."
	}
	return &Finding{
		Kind: failed, Text: fmt.Sprintf("This job has stopped copying %s%s: %s", t.Name, others, firstLine(t.Reason)), Since: flow.Time(t.Since),
		More: advice, Page: "tables",
	}
}
