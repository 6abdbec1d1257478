package journal

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"slices"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Action says what a Step does to its table.
type Action string

// The actions.
const (
	Create   Action = "create"
	Write    Action = "write to"
	Truncate Action = "truncate"
	Alter    Action = "alter"
	// Rename gives the table From the name Table.
	Rename Action = "rename a table to"
	Drop   Action = "drop"
	// CreateCopy creates an empty table that will replace From. If that exists, it serves as the model for all that the step does not change.
	CreateCopy Action = "begin a new copy in"
	// Swap gives the table the rows of the copy From at once, and its columns too if the step is Reshaped. From ceases to exist as a copy.
	Swap Action = "replace the rows of"
)

// Step is one change of one table.
type Step struct {
	Action Action `json:"Action"`
	// Version grows from step to step. A Write also owns the len(Rows) versions after its own.
	Version uint64 `json:"Version"`
	// Target identifies the target across renames. Table is that or, if Copy is set, its new copy.
	Target uint64       `json:"Target"`
	Table  replica.Name `json:"Table"`
	From   replica.Name `json:"From,omitzero"`
	Copy   bool         `json:"Copy,omitempty"`
	// Reshaped says that the new copy may have other columns or another key than the target.
	Reshaped bool `json:"Reshaped,omitempty"`
	// Replaced says of a Create that a new copy follows at once, so the rows of a table that exists are no obstacle.
	Replaced bool `json:"Replaced,omitempty"`
	// Requested says of a CreateCopy or a Swap that a user has asked for the copy.
	Requested bool `json:"Requested,omitempty"`
	// Owner is the replica.Table.Owner of the source of a Create.
	Owner string `json:"Owner,omitempty"`
	// Shape describes the table after the step. Was describes the target while its new copy is made; it is nil if that is not known.
	// Renamed has the new names of the columns of Was, by their old ones.
	Shape
	Was     *Shape            `json:"Was,omitempty"`
	Renamed map[string]string `json:"Renamed,omitempty"`
	Edit    *replica.Edit     `json:"Edit,omitempty"`

	// Columns has for each field its index in Types, which are those of the source; -1 if it gets NULL.
	Columns []int        `json:"Columns,omitempty"`
	Types   []types.Type `json:"Types,omitempty"`
	// Nulls has the indexes of the fields that only other sources have, in a table without a key.
	Nulls []int `json:"Nulls,omitempty"`
	// Complete says that the table has all rows of its source, so a delete must find its row.
	Complete bool `json:"Complete,omitempty"`
	// Staged is the key of the entry that has the step's body, if the committable does not.
	Staged string `json:"Staged,omitempty"`

	// End is above every version that the pipeline has written so far. A repeated step may find the rows of later steps of its commit.
	End  uint64 `json:"-"`
	Rows []Row  `json:"-"`
	body []byte
}

// Row has a value for each field of a Step. In a table with a key, a delete has only that.
type Row struct {
	Values  []types.Value
	Deletes bool
}

// Initial returns the value that an added column has in the older rows.
func (s *Step) Initial() (types.Value, error) {
	if s.Edit.Initial == nil {
		return nil, nil
	}
	var b column.Batch
	if _, err := (column.Codec{}).Read(s.Edit.Initial, &b); err != nil {
		return nil, err
	}
	return b.Columns[0].Value(s.Edit.Field.Type, 0), nil
}

// Names returns the names of the fields at some indexes, or of all for nil.
func (s *Step) Names(indexes []int) (names []string) {
	if indexes == nil {
		for _, f := range s.Fields {
			names = append(names, f.Name)
		}
	}
	for _, at := range indexes {
		names = append(names, s.Fields[at].Name)
	}
	return names
}

// KeyNames returns the names of the key's fields.
func (s *Step) KeyNames() []string { return s.Names(append([]int{}, s.Key...)) }

// Compared returns the indexes of the fields that identify the row of a delete in a table without a key.
func (s *Step) Compared() []int { return append(s.fed(), s.Nulls...) }

// fed returns the indexes of the fields to which a Write gives values.
func (s *Step) fed() (indexes []int) {
	for i, at := range s.Columns {
		if at >= 0 {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// Missing returns the error for a delete that has found no equal row in a table without a key; nil if that is to be expected.
func (s *Step) Missing() error {
	if !s.Complete {
		return nil
	}
	return Refusef(replica.LacksRow)
}

// decode sets Rows.
func (s *Step) decode(body []byte) error {
	var b column.Batch
	if _, err := (column.Codec{}).Read(body, &b); err != nil {
		return fmt.Errorf("the rows in the checkpoint are damaged: %v", err) // not wrapped: an EOF would count as the server's
	}
	width, fed := len(s.Fields), s.fed()
	values := make([]types.Value, b.N*width)
	s.Rows = make([]Row, b.N)
	for i := range s.Rows {
		row, set := Row{Values: values[i*width : (i+1)*width], Deletes: b.Op(i).Retracts()}, fed
		if row.Deletes && len(s.Key) > 0 {
			set = s.Key
		} else if row.Deletes && len(fed) == 0 {
			return Refusef("a row is deleted, and the table has no key and none of the source's present columns")
		}
		for _, f := range set {
			from, to := &s.Types[s.Columns[f]], &s.Fields[f]
			v := b.Columns[s.Columns[f]].Value(*from, i)
			converted, fits := convert(from, &to.Type, v)
			if !fits {
				return Refusef("the value %.60s does not fit column %s, which is %s; let schema.change.behavior apply %s", Text(*from, v), to.Name,
					to.Type.Nullable(), replica.AlterColumnType)
			}
			row.Values[f] = converted
		}
		for _, f := range s.Key {
			if row.Values[f] == nil {
				return Refusef("column %s is in the key, and a row has NULL in it", s.Fields[f].Name)
			}
		}
		s.Rows[i] = row
	}
	if s.DeletesFirst() {
		s.dropUndone(&b)
	}
	return nil
}

// DeletesFirst reports whether the deletes of a Write must not find its own inserts. A table without a key may lack a deleted row,
// and get an equal one afterwards. Such a step has no deletes of its own earlier inserts.
func (s *Step) DeletesFirst() bool { return len(s.Key) == 0 && !s.Complete }

// dropUndone removes each delete that follows an equal insert, together with that. b has the source's form of Rows.
func (s *Step) dropUndone(b *column.Batch) {
	if !slices.ContainsFunc(s.Rows, func(r Row) bool { return r.Deletes }) {
		return
	}
	var columns []int
	for _, f := range s.fed() {
		columns = append(columns, s.Columns[f])
	}
	inserts := map[string][]int{}
	for i, row := range s.Rows {
		key := string(replica.AppendRow(nil, b, s.Types, columns, i))
		if equal := inserts[key]; !row.Deletes {
			inserts[key] = append(equal, i)
		} else if last := len(equal) - 1; last >= 0 {
			s.Rows[i], s.Rows[equal[last]], inserts[key] = Row{}, Row{}, equal[:last]
		}
	}
	s.Rows = slices.DeleteFunc(s.Rows, func(r Row) bool { return r.Values == nil })
}

// commit is the steps of one checkpoint.
type commit struct {
	// Pipeline stays the same across restores, and Writer names an attempt. N counts the commits of the pipeline from 1.
	Pipeline string `json:"Pipeline"`
	Writer   string `json:"Writer"`
	N        uint64 `json:"N"`
	// Written counts the bytes of the steps of this commit and of all before it.
	Written int64   `json:"Written"`
	Steps   []*Step `json:"Steps"`
	End     uint64  `json:"End"` // the version that follows those of the steps
}

const commitFormat = "journal.commit/1"

func (c *commit) encode() ([]byte, error) {
	header, err := json.Marshal(c)
	encoded := replica.AppendText(replica.AppendText(nil, commitFormat), string(header))
	size := 0
	for _, s := range c.Steps {
		size += binary.MaxVarintLen64 + len(s.body)
	}
	encoded = slices.Grow(encoded, size)
	for _, s := range c.Steps {
		encoded = append(binary.AppendUvarint(encoded, uint64(len(s.body))), s.body...)
	}
	return encoded, err
}

func decodeCommit(encoded []byte) (*commit, error) {
	format, rest, err := replica.ReadText(encoded)
	if err != nil || format != commitFormat {
		return nil, fmt.Errorf("a committable has the format %.40q, and not %s", format, commitFormat)
	}
	c := &commit{End: math.MaxUint64}
	header, rest, err := replica.ReadText(rest)
	if err == nil {
		err = json.Unmarshal([]byte(header), c)
	}
	for i := 0; err == nil && i < len(c.Steps); i++ {
		var body string
		body, rest, err = replica.ReadText(rest)
		c.Steps[i].body, c.Steps[i].End = []byte(body), c.End
	}
	return c, err
}

// StagedPrefix begins the keys of the entries that have rows. Those of one commit share their first CommitPrefixLength bytes.
const StagedPrefix, CommitPrefixLength = "staged/", len("staged/") + 2*idLength + 1

// idLength is the number of hexadecimal digits of a pipeline's ID, and of the numbers in keys.
const idLength = 16

// stagedKey is the lowest key of the bodies of a commit.
func stagedKey(pipeline string, n uint64) string {
	return fmt.Sprintf("%s%s/%016x", StagedPrefix, pipeline, n)
}
