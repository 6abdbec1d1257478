package reconcile

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/weirstream/weir/connectors/internal/readback"
	"github.com/weirstream/weir/connectors/internal/replica"
)

// This file has the part of a Reconciler's state that checkpoints store as JSON. reconciler.go defines the terms.

// record is the state of a Reconciler apart from its entries.
type record struct {
	Targets map[string]*target `json:"targets"` // by name
	Repairs map[string]*repair `json:"repairs"` // by the name of their target
	Round   *round             `json:"round,omitempty"`
	// Sources has each Config.Source that the job has had. A database may get another address.
	Sources []string `json:"sources,omitempty"`
	// Topics has the topics that the job has begun to write.
	Topics map[string]bool `json:"topics,omitempty"`
	// Identities has the topics with the messages of each table, by name.
	Identities map[uint64]map[string]readback.Identity `json:"identities,omitempty"`
	// Last is the newest number of a repair, a copy or a round.
	Last uint64 `json:"last,omitempty"`
	// Garbage says that there may be entries of repairs that were given up.
	Garbage bool `json:"garbage,omitempty"`
	// Upgraded says that the job began in a release which has not recorded target.Keeps.
	Upgraded bool `json:"upgraded,omitempty"`
}

// target stands for the messages whose keys have one TableId.
type target struct {
	Tables map[uint64]string `json:"tables"` // the names of the source tables that are routed to the target, by ID
	// Doubt says why its messages may not add up, and what to do.
	Doubt string `json:"doubt,omitempty"`
	// Keeps says that it has rows whose removal the sink has been told to ignore.
	Keeps bool `json:"keeps,omitempty"`
	// Keys has the columns of each key that rows in the topic may have.
	Keys [][]string `json:"keys,omitempty"`
	// Claimed says that a user has requested a copy. Messages without a source header then count as this job's own.
	Claimed bool `json:"claimed,omitempty"`
}

// repair is the comparison of one target with new copies of its tables.
type repair struct {
	Number  uint64                `json:"number"`  // begins the keys of its entries
	Entries int64                 `json:"entries"` // how many it has, apart from its index
	Topic   string                `json:"topic"`
	Copies  map[uint64]*tableCopy `json:"copies"` // by table
	// Table has the present columns of the messages, and only this target. Derived names the key columns and the computed columns, which
	// have values even if the database logs only the key of an old row.
	Table   replica.Table `json:"table"`
	Derived []string      `json:"derived,omitempty"`
	// Requested says that a user has asked for the copy. ByKey says that messages can be matched only by key, and not by their old rows.
	Requested bool `json:"requested,omitempty"`
	ByKey     bool `json:"byKey,omitempty"`
	// Advanced says that Reconciler.Advance has inserted rows. The repair then outlasts its last copy, to retract them.
	Advanced bool `json:"advanced,omitempty"`
	// Indexed says that it has an index (keychange.go). Lacked has the positions in target.Keys of those keys that some row has lacked.
	Indexed bool  `json:"indexed,omitempty"`
	Lacked  []int `json:"lacked,omitempty"`

	findings
}

// findings describe a repair within a round.
type findings struct {
	Round     uint64 `json:"round,omitempty"` // 0 until the repair joins a round
	Compacted bool   `json:"compacted,omitempty"`
	// Unknown says why the sum of the topic cannot be known.
	Unknown string `json:"unknown,omitempty"`
	// Partial says that the target has rows of tables that were not copied.
	Partial bool `json:"partial,omitempty"`
	// Foreign says that it has messages of another source, and Unmarked that it has some whose source is not known. Both imply Partial.
	Foreign  bool `json:"foreign,omitempty"`
	Unmarked bool `json:"unmarked,omitempty"`
	// Rekeyed says that rows were deleted under an earlier key, and Kept that rows were spared for target.Keeps.
	Rekeyed bool `json:"rekeyed,omitempty"`
	Kept    bool `json:"kept,omitempty"`
	// Doubled says that rows were spared under an earlier key, although they could not be searched for in the tables.
	Doubled     bool  `json:"doubled,omitempty"`
	Corrections int64 `json:"corrections,omitempty"`
}

// tableCopy is the newest copy of a table.
type tableCopy struct {
	Number     uint64 `json:"number"`
	CaughtUp   bool   `json:"caughtUp,omitempty"`
	Incomplete bool   `json:"incomplete,omitempty"` // the copy may lack rows that belong in the target
	// Spent says that an interrupted round has removed some of its entries.
	Spent bool `json:"spent,omitempty"`
}

// stage is a part of a round. Deletes come first, because a row that has got another key is deleted under the old one.
type stage uint8

const (
	reading    stage = 0
	deleting   stage = 1
	correcting stage = 2
)

// round completes all repairs that were ready at its start.
type round struct {
	Number uint64            `json:"number"`
	Stage  stage             `json:"stage"`
	Unread []readback.Extent `json:"unread,omitempty"`
}

func (r *record) nextNumber() uint64 {
	r.Last++
	return r.Last
}

// decode reads one of a writer's states into r. It reports false if that state is not a Reconciler's.
func (r *record) decode(state []byte) (bool, error) {
	encoded, ok := bytes.CutPrefix(state, []byte(replica.RepairsPrefix))
	if !ok {
		return false, nil
	}
	return true, json.Unmarshal(encoded, r)
}

// Status reads a state of a writer. It returns the tables whose corrections are still to come, and a warning for each target that may not
// add up. It returns nothing for a state that is not a Reconciler's.
func Status(state []byte) (pending []uint64, warnings []string, err error) {
	var r record
	_, err = r.decode(state)
	for _, p := range r.Repairs {
		pending = slices.AppendSeq(pending, maps.Keys(p.Copies))
	}
	for _, name := range slices.Sorted(maps.Keys(r.Targets)) {
		if t := r.Targets[name]; t.Doubt != "" && len(t.Tables) > 0 {
			warnings = append(warnings, t.warning(name))
		}
	}
	return pending, warnings, err
}

func (t *target) warning(name string) string {
	return fmt.Sprintf("the messages for %s may not add up to its rows: %s: weir pipeline reload JOB %s", name, t.Doubt,
		slices.Min(slices.Collect(maps.Values(t.Tables))))
}
