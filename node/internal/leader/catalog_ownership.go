package leader

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/web"
)

// The Ownership of an object is the first line of its stored text. So it is written, dropped, encrypted and backed up together with the
// definition. Clients neither see nor write that line.
const ownershipPrefix = "-- ownership "

// Ownership is the part of an object of the catalog that decides who may use it.
type Ownership struct {
	// Owner is "" for an object from before the cluster had users, or owners of objects.
	Owner string `json:"owner"`
	// Jobs were transferred with a materialized table. They have its owner, as the record of a job that has ended cannot change.
	Jobs []string `json:"jobs,omitempty"`
	// EarlierInputs were read by the query of a materialized table's previous rows, and not by its current one.
	EarlierInputs []string `json:"earlier-inputs,omitempty"`
}

// Attach returns the text to store for a definition.
func (o Ownership) Attach(text string) string {
	if text == "" || o.Owner == "" && len(o.EarlierInputs) == 0 && !strings.HasPrefix(text, ownershipPrefix) {
		return text
	}
	line, _ := json.Marshal(o) // strings always encode
	return ownershipPrefix + string(line) + "\n" + text
}

// splitOwnership undoes Attach, and leaves the Ownership encoded.
func splitOwnership(stored string) (line, text string) {
	rest, owned := strings.CutPrefix(stored, ownershipPrefix)
	if !owned {
		return "", stored
	}
	line, text, _ = strings.Cut(rest, "\n")
	return line, text
}

// OpenObject decodes an object as the metadata stores it.
func (m *Metadata) OpenObject(key, stored string) (o Ownership, text string, _ error) {
	whole, err := m.decryptObject(key, stored)
	line, text := splitOwnership(whole)
	if line != "" && json.Unmarshal([]byte(line), &o) != nil {
		err = fmt.Errorf("the owner of the catalog's %s cannot be read", objectName(key))
	}
	return o, text, err
}

// CheckOwnership fails while any jobmanager runs a release without owners. As the leader, that node would mistake the line with the
// Ownership for a part of the definition.
func (m *Metadata) CheckOwnership() error {
	for _, member := range m.peers.Members() {
		if member.Roles.Has(cluster.JobManager) && !member.KnowsChanges {
			return web.Conflictf("jobmanager %s runs a release without owners of tables: upgrade all nodes first", member.Name)
		}
	}
	return nil
}

// TransferJob changes the owner of a job that has not ended.
func (m *Metadata) TransferJob(id flow.JobID, owner string) error {
	term := m.Term()
	if term == 0 {
		return m.NotLeader()
	}
	return m.change(term, id, func(_ *metadata.Job, o *JobOptions) {
		o.Owner, o.Author = owner, AuthorFor(owner, cmp.Or(o.Author, o.Owner))
	})
}

// AuthorFor returns JobOptions.Author for the job of an owner that a user has submitted.
func AuthorFor(owner, author string) string {
	if author == owner {
		return ""
	}
	return author
}
