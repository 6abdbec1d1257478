package replica

import (
	"bytes"
	"encoding/json"
	"errors"
)

// This file decides what a job does with a table that exists before the job first writes it. A snapshot cannot remove the rows that the
// source has deleted, and replacing all rows unasked could erase those of another writer. So the job stops the table, or warns.

// Existing describes such a table.
type Existing struct {
	HasRows bool
	// Owner is the Table.Owner that the sink has recorded with the table. It is empty if the table has had no such source, or several.
	Owner string
}

// Adoption describes how the job intends to use an Existing table.
type Adoption struct {
	Owner string // as in Table
	Keyed bool
	// Replaces says that a new copy takes the place of the table's rows.
	Replaces bool
}

// PrefilledWarning is the consequence of Layout.Prefilled.
const PrefilledWarning = "the snapshot replaces them by key, and those that the source lacks stay"

// Adopt returns the owner that the sink must record, and the value of Layout.Prefilled. Its error is a reason to stop the table.
func (e Existing) Adopt(a Adoption, o Options) (owner string, prefilled bool, _ error) {
	same := e.Owner == a.Owner
	if same || a.Replaces || !e.HasRows && e.Owner == "" {
		owner = a.Owner
	}
	switch {
	case !e.HasRows || !o.Snapshots || a.Replaces:
		return owner, false, nil
	case !a.Keyed:
		return "", false, errors.New("it has rows already, and the source has no key, so its snapshot would add them again; a reload " +
			"replaces them, and so does a start with --resync=all")
	case same && owner != "" && !o.Bounded: // a job that only takes a snapshot has no state to resume from, and is meant to be repeated
		return "", false, errors.New("it has rows from an earlier job of the same source table, and a snapshot would leave those that were " +
			"deleted since; resume that job, or start with --resync to replace the rows of all targets, or list truncate.table in " +
			"exclude.schema.changes to keep them")
	}
	return owner, true, nil
}

// prefilledPrefix tells the result of PrefilledStates from other states.
const prefilledPrefix = "replica.prefilled/1\n"

// PrefilledStates returns the names of the Prefilled targets as one state, or none. A sink stores it beside the States of its Stops, for
// the pipeline's status. Nothing restores it.
func (l *Lifecycle[T, F]) PrefilledStates() [][]byte {
	var names []string
	for _, record := range l.Targets {
		if t := record.target(); t.Prefilled && len(t.Sources) > 0 {
			names = append(names, t.Name.String())
		}
	}
	if names == nil {
		return nil
	}
	encoded, _ := json.Marshal(names) // strings can always be encoded
	return [][]byte{append([]byte(prefilledPrefix), encoded...)}
}

// DecodePrefilled reverses PrefilledStates. It returns nothing for any other state.
func DecodePrefilled(encoded []byte) (names []string, err error) {
	list, found := bytes.CutPrefix(encoded, []byte(prefilledPrefix))
	if found {
		err = json.Unmarshal(list, &names)
	}
	return names, err
}
