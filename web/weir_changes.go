package web

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/security"
)

func init() {
	declare(
		route{
			method: post, path: "/weir/v1/changes", leader: true, answer: postChange, needs: changePermission, in: ChangeRequest{},
			status: http.StatusAccepted, out: Change{},
			doc: "Replace a job by its next version. The leader completes or undoes the change without the client. It also takes the " +
				"rights to control the job, to read its state, and to alter the objects. 404 while a jobmanager has an earlier release.",
		},
		route{
			method: get, path: "/weir/v1/changes", leader: true, answer: getChanges, out: ChangeList{},
			doc: "The changes that are in progress, and the last 200 that have ended, the newest first.",
		},
		route{
			method: get, path: "/weir/v1/changes/{change}", leader: true, answer: getChange, out: Change{}, doc: "One change.",
			query: []param{{name: "after", kind: "integer", doc: "Waits a few seconds for a later step than this one."}},
		},
		route{
			method: del, path: "/weir/v1/jobs/{jobid}/change", leader: true, answer: deleteChange, needs: onJob(security.Control),
			status: http.StatusAccepted, out: Change{}, doc: "Cancel the change of a job that is in progress, so that its old version resumes.",
		},
	)
}

// Changer is a Cluster whose leader replaces jobs by their next versions. Leader only.
type Changer interface {
	// BeginChange checks and records a change. Conflict if its job or its objects are no longer those that it was planned for.
	BeginChange(ctx context.Context, r ChangeRequest) (Change, error)
	// Changes lists them, the newest first.
	Changes(ctx context.Context) ([]Change, error)
	// Change returns one. It waits some time for a Step above after.
	Change(ctx context.Context, id string, after int) (Change, error)
	// CancelChange has the change of a job undone.
	CancelChange(ctx context.Context, job string) (Change, error)
}

var optionalChanger = declareOptional[Changer]("this node cannot change jobs")

// ChangeRequest is the body of POST /weir/v1/changes.
type ChangeRequest struct {
	// Key, 32 hex digits of the client's own, becomes the id of the change. It makes the request safe to repeat.
	Key string `json:"key" schema:"hexID"`
	// Job is upgraded if it runs. One that has ended is resumed from the savepoint that Next names.
	Job string `json:"job,omitempty"`
	// Tables takes the place of Job in a statement on materialized tables. Only Weir's SQL sessions write it.
	Tables string `json:"tables,omitempty"`
	// Next is the new version. Only a statement on tables may have none.
	Next *Submission `json:"next,omitempty"`
	// Rescales says that its parallelism counts even if the job was submitted with the same, and has been rescaled since.
	Rescales bool `json:"rescales,omitempty"`
	// Resets gives the new version only the parallelism and the settings of its submission.
	Resets bool `json:"resets,omitempty"`
	// Mode says how the old version of an upgrade ends; "" is UpgradeSavepoint.
	Mode string `json:"mode,omitempty" enum:"savepoint,last-state,stateless"`
	// NoRollback makes the new version of an upgrade final as soon as it has started, and not at its first checkpoint.
	NoRollback bool `json:"no-rollback,omitempty"`
	// NoCheckpoint cancels the old version of a last-state upgrade without one more checkpoint, which would commit its output.
	NoCheckpoint bool `json:"no-checkpoint,omitempty"`
	// Initial is the savepoint from which the new version starts in the mode stateless, and in the mode last-state if the old version has
	// no checkpoint of its own. It may be empty, for no state.
	Initial *string `json:"initial-savepoint,omitempty"`
	// RefusesDrops rolls an upgrade back if it would drop fields of the state.
	RefusesDrops bool `json:"refuses-drops,omitempty"`
	// Timeout is how long the new version of an upgrade may take until its first checkpoint, in milliseconds; 0 is a minute.
	Timeout int64 `json:"timeout,omitempty"`
	// Directory is that of the savepoint of an upgrade; "" is the configured one.
	Directory string `json:"savepoint-directory,omitempty"`
	// Objects of the catalog change when the new version becomes final.
	Objects []ChangedObject `json:"objects,omitempty"`
}

// The modes of an upgrade.
const (
	UpgradeSavepoint = "savepoint"  // the old version stops with a savepoint, from which the new one resumes
	UpgradeLastState = "last-state" // it is cancelled, and the new version resumes from its last checkpoint
	UpgradeStateless = "stateless"  // it is cancelled, and the new version starts without state
)

// ChangedObject is an object of the catalog in a ChangeRequest.
type ChangedObject struct {
	Key string `json:"key"`
	// Digest is the SHA-256 of the text that it must still have, in hex; "" for none.
	Digest string `json:"digest"`
	// Text is its next definition; "" drops it.
	Text string `json:"text"`
}

// Name is that of the object, with dots.
func (o ChangedObject) Name() string {
	_, name := objectName(o.Key)
	return name
}

// Change is the replacement of a job by its next version.
type Change struct {
	ID string `json:"id" schema:"hexID"`
	// Step grows as it advances.
	Step  int    `json:"step"`
	Kind  string `json:"kind" enum:"upgrade,tables,resume"`
	Phase string `json:"phase" enum:"stopping,verifying,rolling-back,finishing,done,rolled-back,failed"`
	// Mode is that of an upgrade.
	Mode string `json:"mode,omitempty" enum:"savepoint,last-state,stateless"`
	// Subject is the name of the job or the table.
	Subject string `json:"subject"`
	User    string `json:"user,omitempty"`
	// Origin is the id of the job's first version, and Version the number of the new one.
	Origin  string `json:"origin,omitempty"`
	Version int    `json:"version,omitempty"`
	// Old is the job that it replaces, and Job the last one that it has started: the old version again after a rollback.
	Old string `json:"old,omitempty"`
	Job string `json:"job,omitempty"`
	// From is the savepoint or checkpoint between the versions.
	From string `json:"from,omitempty"`
	// Reason says why it is undone or has failed, and WaitsFor which error holds it up.
	Reason   string `json:"reason,omitempty"`
	WaitsFor string `json:"waits-for,omitempty"`
	// Warnings are about the change. JobWarnings are those of Submitted, and are not in lists.
	Warnings    []string  `json:"warnings,omitempty"`
	JobWarnings []string  `json:"job-warnings,omitempty"`
	Began       flow.Time `json:"began"`
	Ended       flow.Time `json:"ended,omitempty"`
}

// The phases of a Change that has ended. After ChangeFailed, no version runs.
const ChangeDone, ChangeRolledBack, ChangeFailed = "done", "rolled-back", "failed"

// ChangeList is the answer to GET /weir/v1/changes.
type ChangeList struct {
	Changes []Change `json:"changes"`
}

// RestartKey is the key for JobID with which a change starts one of its jobs again. The new version has the id of the change as its key.
func RestartKey(change, job string) string { return change + "/" + job }

// ResumeStatement returns the statement that resumes a job of materialized tables; "" for another job.
func ResumeStatement(j Job) string {
	name, ofTables := strings.CutPrefix(j.Name, TableJobPrefix)
	switch {
	case !ofTables:
		return ""
	case j.Table != nil:
		return resumeStatement(j.Table...)
	case strings.Count(name, ".") == 2 && !strings.Contains(name, "-"): // a leader of release 0.5 sends only the name
		return resumeStatement(strings.Split(name, ".")...)
	}
	return "ALTER MATERIALIZED TABLE … RESUME" // the name of a job has a hyphen in the place of each special character
}

func resumeStatement(path ...string) string {
	quoted := allEdited(path, func(part *string) { *part = "`" + strings.ReplaceAll(*part, "`", "``") + "`" })
	return "ALTER MATERIALIZED TABLE " + strings.Join(quoted, ".") + " RESUME"
}

// RefuseTableJob returns an error for a job of materialized tables. They would not follow a version that no statement has started.
func RefuseTableJob(j Job) error {
	switch {
	case !isTableJob(&j):
		return nil
	case j.State.Terminal():
		return Invalidf("job %s has refreshed materialized tables: resume them with the statement %s", j.ID, ResumeStatement(j))
	}
	return Invalidf("job %s refreshes materialized tables: change one with the statement CREATE OR ALTER MATERIALIZED TABLE", j.ID)
}

// String says what a restore does to the state.
func (c ChangedState) String() string {
	return fmt.Sprintf("%s, %s: %s", c.Operator, c.Name, strings.Join(c.Changes, "; "))
}

// Drops has a line for each state that loses data. p may be nil.
func (p *RestorePreview) Drops() (lines []string) {
	if p == nil {
		return nil
	}
	for _, c := range p.Changed {
		if len(c.Dropped) > 0 {
			lines = append(lines, c.String())
		}
	}
	return lines
}

// RefuseDrops returns an error if the restore would discard fields of the state. p may be nil.
func (p *RestorePreview) RefuseDrops() error {
	if len(p.Drops()) == 0 {
		return nil
	}
	return fmt.Errorf("the new version would drop state:\n  %s\nkeep a renamed field with a tag that has its old name (`weir:\"OldName\"`), "+
		"or drop the values with --allow-non-restored-state", strings.Join(p.Drops(), "\n  "))
}

// changePermission is to submit the new version, or without one to alter the first object. The Changer checks the others.
func changePermission(r *request) security.Permission {
	var c ChangeRequest
	_ = json.Unmarshal(r.body, &c) // the handler refuses a malformed body
	if c.Next == nil && len(c.Objects) > 0 {
		return security.Permission{Action: security.Alter, Kind: security.Table, Name: c.Objects[0].Name()}
	}
	s := cmp.Or(c.Next, &Submission{})
	return security.Permission{Action: security.Submit, Kind: security.Program, Name: cmp.Or(s.Executable, s.Program)}
}

func postChange(r *request) (reply, error) {
	changer, err := optionalChanger.require(r)
	if err != nil {
		return reply{}, err
	}
	var c ChangeRequest
	err = r.decode(&c, true)
	switch {
	case err != nil:
	case !isHexID(c.Key):
		err = Invalidf("key %.64q: it must be %d lower-case hex digits", c.Key, hexDigits)
	case (c.Job == "") == (c.Tables == ""), c.Job != "" && c.Next == nil:
		err = Invalidf("a change needs a job and its next version")
	case !slices.Contains([]string{"", UpgradeSavepoint, UpgradeLastState, UpgradeStateless}, c.Mode):
		err = Invalidf("mode %.40q: it must be %s, %s or %s", c.Mode, UpgradeSavepoint, UpgradeLastState, UpgradeStateless)
	case (c.Mode != "" || c.NoRollback) && (c.Job == "" || c.Next.FromSavepoint != ""):
		err = Invalidf("mode and no-rollback apply only to the upgrade of a running job")
	case c.Resets && c.Job == "":
		err = Invalidf("resets does not apply to materialized tables")
	case c.Initial != nil && c.Mode != UpgradeLastState && c.Mode != UpgradeStateless:
		err = Invalidf("initial-savepoint applies only to the modes %s and %s", UpgradeLastState, UpgradeStateless)
	case c.NoCheckpoint && c.Mode != UpgradeLastState:
		err = Invalidf("no-checkpoint applies only to the mode %s", UpgradeLastState)
	case len(c.Directory) > maxDirectory:
		err = Invalidf("savepoint-directory has %d bytes, the limit is %d", len(c.Directory), maxDirectory)
	case c.Timeout < 0:
		err = Invalidf("timeout %d: it must not be negative", c.Timeout)
	case c.Next != nil:
		err = r.checkSubmission(*c.Next)
	}
	if c.Tables != "" && errors.As(err, new(*Conflict)) { // the nodes differ, so the session must not plan again
		err = Invalidf("upgrade all nodes first: %v", err)
	}
	if err != nil {
		return reply{}, err
	}
	begun, err := changer.BeginChange(r.Context(), c)
	if err != nil {
		return reply{}, err
	}
	return accepted(begun)
}

func getChanges(r *request) (reply, error) {
	changer, err := optionalChanger.require(r)
	if err != nil {
		return reply{}, err
	}
	all, err := changer.Changes(r.Context())
	if err != nil {
		return reply{}, err
	}
	return ok(ChangeList{append([]Change{}, allEdited(all, r.errorFilter().change)...)})
}

func getChange(r *request) (reply, error) {
	changer, err := optionalChanger.require(r)
	if err != nil {
		return reply{}, err
	}
	after, err := strconv.Atoi(cmp.Or(r.URL.Query().Get("after"), "0"))
	if err != nil {
		return reply{}, Invalidf("after: it must be the number of a step")
	}
	c, err := changer.Change(r.Context(), r.PathValue("change"), after)
	if err != nil {
		return reply{}, err
	}
	r.errorFilter().change(&c)
	return ok(c)
}

func deleteChange(r *request) (reply, error) {
	changer, err := optionalChanger.require(r)
	if err != nil {
		return reply{}, err
	}
	id, err := r.jobID()
	if err != nil {
		return reply{}, err
	}
	c, err := changer.CancelChange(r.Context(), id)
	if err != nil {
		return reply{}, err
	}
	r.errorFilter().change(&c)
	return accepted(c)
}
