package leader

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/web"
)

// ChangePlan describes the job that a change starts, and the objects that it writes to the catalog. A new leader reads it from
// metadata.Change.Plan, which stores it as JSON, compressed and encrypted like the parameters of a job.
type ChangePlan struct {
	// Next is nil if no job takes the place of the old ones. Changes.Begin sets it.
	Next *Version `json:"next,omitempty"`
	// User is nil on a cluster without users.
	User *security.User `json:"user,omitempty"`
	// FromScratch says that the new version has no state.
	FromScratch bool `json:"from-scratch,omitempty"`
	// Renamed has the present keys of the tables that are renamed, by their new ones.
	Renamed map[string]string `json:"renamed,omitempty"`
	// Initial is web.ChangeRequest.Initial. Changes.Begin replaces it by the place of the checkpoint that it has checked.
	Initial *string `json:"initial,omitempty"`
	// The other fields are those of web.ChangeRequest.
	Objects      []web.ChangedObject `json:"objects,omitempty"`
	Tables       string              `json:"tables,omitempty"`
	Rescales     bool                `json:"rescales,omitempty"`
	Resets       bool                `json:"resets,omitempty"`
	RefusesDrops bool                `json:"refuses-drops,omitempty"`

	// Decoded is for the TableChanger, and planned is Submission.planned. With them, the leader that has checked a statement does not
	// repeat that work while its tables are paused.
	Decoded any `json:"-"`
	planned *jobgraph.JobGraph
}

// Version is the part of a Submission that is stored.
type Version struct {
	Job              string            `json:"job"`
	Program          string            `json:"program,omitempty"`
	Params           map[string]string `json:"params,omitempty"`
	Parallelism      int               `json:"parallelism,omitempty"`
	AllowNonRestored bool              `json:"allow-non-restored,omitempty"`
	Settings         map[string]string `json:"settings,omitempty"`
	Owner            string            `json:"owner,omitempty"`
	Author           string            `json:"author,omitempty"`
	Files            []string          `json:"files,omitempty"`
}

// TableChanger has the part of a change that depends on the definitions of materialized tables. Texts are by the keys of
// their objects, and "" drops one.
type TableChanger interface {
	// CheckTables returns a web.Conflict if a table outside the change has taken a replication slot that it needs.
	CheckTables(ctx context.Context, p *ChangePlan) error
	// PreviewTables returns texts of about the size of those of CommitTables, while the old jobs still run.
	PreviewTables(ctx context.Context, p *ChangePlan, job string) (texts map[string]string, _ error)
	// ResumePoint returns own, the last checkpoint of the old job, or a later one of a successor that the metadata lacks.
	ResumePoint(ctx context.Context, p *ChangePlan, own string) (string, error)
	// CheckWriters returns a web.Unavailable while another job may write the rows that a bounded one is about to replace.
	CheckWriters(ctx context.Context, p *ChangePlan) error
	// CommitTables returns the entries that name a new job, which starts from a checkpoint, and metadata.Change.Unused.
	CommitTables(ctx context.Context, p *ChangePlan, job, from string) (texts map[string]string, unused []metadata.Setting, _ error)
	// RevertTables is for a rollback. It returns new texts for the entries among keys that name the job old, in which they name job
	// instead.
	RevertTables(ctx context.Context, keys []string, old, job string) (texts map[string]string, _ error)
	// CleanUp removes what is left in other systems by a change that is done, or else rolled back. It may be repeated.
	CleanUp(ctx context.Context, p *ChangePlan, done bool) (warnings []string)
	// DeleteTable is that of web.TableReader.
	DeleteTable(ctx context.Context, job, table string) error
}

func (p *ChangePlan) texts() map[string]string {
	texts := map[string]string{}
	for _, o := range p.Objects {
		texts[o.Key] = o.Text
	}
	return texts
}

func (r *changeRun) planOf(c *metadata.Change) (*ChangePlan, error) {
	if r.plan != nil {
		return r.plan, nil
	}
	text, err := r.meta.keys.Unseal(c.Plan)
	if err == nil {
		text, err = expandArg(text)
	}
	p := new(ChangePlan)
	if err == nil {
		err = json.Unmarshal([]byte(text), p)
	}
	if err != nil {
		return nil, fmt.Errorf("the new version cannot be read from the metadata: %w", err)
	}
	return p, nil
}

func versionOf(s *Submission) *Version {
	return &Version{
		Job: s.Job.Name, Program: s.Program, Params: s.Params, Parallelism: s.Parallelism, AllowNonRestored: s.AllowNonRestored,
		Settings: s.Settings, Owner: s.Owner, Author: s.Author, Files: s.Files,
	}
}

// recordedVersion is the version that a job runs.
func (m *Metadata) recordedVersion(j metadata.Job) (*Version, error) {
	o := OptionsOf(j)
	v := &Version{
		Job: j.Name, Program: j.Program, Params: map[string]string{}, AllowNonRestored: o.AllowNonRestored, Settings: o.Settings,
		Owner: o.Owner, Author: o.Author, Files: o.Files,
	}
	args, err := m.ArgsOf(j)
	for _, arg := range args {
		name, value, _ := strings.Cut(arg, "=")
		v.Params[name] = value
	}
	return v, err
}

// submission returns the Submission that starts v from the checkpoint from. It does not check the user's right to that state, which was
// checked when the change began.
func (v *Version) submission(key, from string, p *predecessor) *Submission {
	return &Submission{
		Key: key, Job: registry.Job{Name: v.Job}, Program: v.Program, Params: v.Params, Parallelism: v.Parallelism, Restore: from,
		AllowNonRestored: v.AllowNonRestored, Settings: v.Settings, Owner: v.Owner, Author: v.Author, Files: v.Files,
		MayRestore: func(*checkpoint.Manifest) error { return nil }, predecessor: p, accepted: true,
	}
}
