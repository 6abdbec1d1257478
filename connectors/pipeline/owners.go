package pipeline

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

const (
	ownersSection, membersSection, membersFormat = "key-owners", "merged-tables", "pipeline.members/1"
	// sweepKeys is how many keys are checked at each barrier after a member has left.
	sweepKeys = 256 * keyed.BatchKeys
)

// owners records which of the tables that are merged into a target have each key. So a row that moves between them may be inserted
// before it is deleted: a delete spares the row of another table. The exported fields are state, as JSON.
type owners struct {
	Members map[uint32]*member `json:"members"` // by number
	Last    uint32             `json:"last"`    // of those numbers, which begin at 1
	// Replaying is set while the log is replayed over a snapshot. A missing row may then be about to be written again.
	Replaying bool `json:"replaying"`
	// Sweeps is the number of passes through keys that are due.
	Sweeps int `json:"sweeps"`

	ctx *operators.Context
	// tracks reports whether the keys of a member are to be recorded from now on. shared says that its space has another.
	tracks  func(m *member, shared bool) bool
	keys    *state.Table[string, ownership]
	sweepAt int
	buffer  []byte
	ends    []int
}

// member is one copy of a table in one key space. A new copy has another number, which voids the entries of the old one.
type member struct {
	Number uint32       `json:"number"`
	Table  uint64       `json:"table"`
	Source string       `json:"source"`
	Target replica.Name `json:"target"`
	Space  uint64       `json:"space"` // a hash
	// Key has the IDs of the key's columns, in the order of their first names, because merged tables may order their keys differently.
	Key []int `json:"key"`
	// Tracked is false as long as it has the space to itself. Its keys are then not recorded.
	Tracked bool `json:"tracked,omitempty"`
	// Partial says that the target may have rows of it whose keys are not recorded.
	Partial bool `json:"partial,omitempty"`
	// Missing counts its keys for which the target has no row.
	Missing int `json:"missing,omitempty"`

	// deleted says that the target has applied one of its deletes since the last barrier. warned limits warnOfUnrecorded to once.
	deleted, warned bool
}

// ownership has the numbers of the members that have a key.
type ownership struct {
	Writer   uint32   // the target has its row; 0 if that was deleted
	Replaced []uint32 // the others; never modified, because a snapshot may share it
}

func openOwners(ctx *operators.Context, tracks func(*member, bool) bool) (*owners, error) {
	o := &owners{ctx: ctx, tracks: tracks, Members: map[uint32]*member{}}
	key, err := codec.KeyFor[string]()
	if err != nil {
		return nil, err
	}
	if o.keys, err = keyed.OpenTable(ctx.State(), ownersSection, key, codec.MustFor[ownership]()); err != nil {
		return nil, err
	}
	return o, ctx.Restore.All(ctx.UID, membersSection, membersFormat, func(body []byte) error { return json.Unmarshal(body, o) })
}

func (o *owners) snapshot(s *state.Snapshot) error {
	encoded, err := json.Marshal(o)
	s.AddBytes(o.ctx.Section(membersSection, state.Union, membersFormat), encoded)
	return err
}

// join returns the members of a table in its spaces, and removes its others. partial is that of a new member.
func (o *owners) join(t *tableRows, partial bool) (all []*member) {
	key := slices.SortedFunc(slices.Values(t.Key), func(a, b int) int { return cmp.Compare(t.Columns[a].Name, t.Columns[b].Name) })
	for i, at := range key {
		key[i] = t.Columns[at].ID
	}
	for _, space := range t.spaces {
		m := &member{Table: t.ID, Target: space.target, Space: flow.HashString(space.target.String() + "\x00" + space.constants), Key: key}
		var others []*member
		for _, other := range o.Members {
			switch {
			case other.Space != m.Space:
			case other.Table != t.ID:
				others = append(others, other)
			case slices.Equal(slices.Sorted(slices.Values(other.Key)), slices.Sorted(slices.Values(key))):
				m = other
			}
		}
		if m.Number == 0 {
			o.Last++
			m.Number, m.Partial, o.Members[o.Last] = o.Last, partial, m
		}
		m.Source, all = t.Source, append(all, m)
		m.Tracked = m.Tracked || (others != nil || space.constants == "") && o.tracks(m, others != nil)
		for _, other := range others {
			other.Tracked = other.Tracked || m.Tracked
		}
	}
	o.leave(t.ID, all...)
	return all
}

// leave removes the members of a table, except for some.
func (o *owners) leave(table uint64, except ...*member) {
	for number, m := range o.Members {
		if m.Table == table && !slices.Contains(except, m) {
			delete(o.Members, number)
			if m.Tracked {
				o.Sweeps = 2 // the rest of the current pass, and a whole one
			}
		}
	}
}

// pass records the keys of some rows, and emits the rows in their order.
func (o *owners) pass(t *tableRows, rows *column.Batch, emit operators.Next[replica.Batch]) {
	var spared map[int32][]replica.Name // by row
	selected := rows.Selected()
	for _, m := range t.members {
		if !m.Tracked {
			m.Partial = true
			continue
		}
		keys, from := o.encodeKeys(m, t.Table, rows), 0
		for i, row := range selected {
			key := keys[from:o.ends[i]]
			from = o.ends[i]
			if o.record(m, &key, rows.Op(int(row)).Retracts()) {
				continue
			}
			if spared == nil {
				spared = map[int32][]replica.Name{}
			}
			spared[row] = append(spared[row], m.Target)
		}
	}
	if spared == nil {
		emit(&replica.Batch{Table: t.Table, Rows: *rows}, flow.MinTime)
		return
	}
	for len(selected) > 0 {
		b, n := replica.Batch{Table: t.Table, Spared: spared[selected[0]]}, 1
		for n < len(selected) && slices.Equal(spared[selected[n]], b.Spared) {
			n++
		}
		b.Rows.Gather(column.Forms(t.Types()), rows, selected[:n])
		emit(&b, flow.MinTime) // also if all targets are spared: Kafka needs the old row of an update
		selected = selected[n:]
	}
}

// encodeKeys returns the keys of rows one after another, and sets o.ends.
func (o *owners) encodeKeys(m *member, t *replica.Table, rows *column.Batch) string {
	o.buffer, o.ends = o.buffer[:0], o.ends[:0]
	for _, row := range rows.Selected() {
		o.buffer = binary.BigEndian.AppendUint64(o.buffer, m.Space)
		for _, id := range m.Key {
			at := t.Key[slices.IndexFunc(t.Key, func(at int) bool { return t.Columns[at].ID == id })]
			o.buffer = journal.AppendKey(o.buffer, &t.Columns[at].Type, &rows.Columns[at], int(row))
		}
		o.ends = append(o.ends, len(o.buffer))
	}
	return string(o.buffer)
}

// record follows an upsert or a delete of m, and reports whether the target is to apply it.
func (o *owners) record(m *member, key *string, deletes bool) (applies bool) {
	hash := flow.HashString(*key)
	e, _ := o.keys.Upsert(hash, key)
	o.countMissing(e, -1)
	e.Replaced = slices.DeleteFunc(slices.Clone(e.Replaced), func(n uint32) bool { return n == m.Number || !o.isMember(n) })
	foreign := e.Writer != m.Number && o.isMember(e.Writer)
	switch {
	case !deletes && foreign:
		e.Writer, e.Replaced = m.Number, append(e.Replaced, e.Writer)
	case !deletes:
		e.Writer = m.Number
	case foreign:
		return false
	case len(e.Replaced) == 0:
		o.keys.Delete(hash, key)
		m.deleted = true
	default:
		e.Writer = 0
		o.countMissing(e, 1)
	}
	return true
}

func (o *owners) isMember(number uint32) bool { return o.Members[number] != nil }

func (o *owners) countMissing(e *ownership, delta int) {
	for _, number := range e.Replaced {
		if m := o.Members[number]; m != nil && e.Writer == 0 {
			m.Missing += delta
		}
	}
}

// refuseIncomplete refuses the tables whose rows were replaced by others that are now deleted. The job no longer has their values.
func (o *owners) refuseIncomplete(refuse func(*replica.Table, error)) {
	for _, number := range slices.Sorted(maps.Keys(o.Members)) {
		if m := o.Members[number]; m != nil && m.Missing > 0 && !o.Replaying { // refuse may remove members
			refuse(&replica.Table{ID: m.Table, Source: m.Source}, fmt.Errorf("%s lacks %d of the rows of %s: another table that is routed "+
				"there has replaced them with rows of equal keys, and then deleted those; %s", m.Target, m.Missing, m.Source, overlapAdvice))
		}
	}
}

// warnOfUnrecorded names the tables whose rows the deletes of others may have removed, which refuseIncomplete cannot know.
func (o *owners) warnOfUnrecorded() {
	numbers, deleters := slices.Sorted(maps.Keys(o.Members)), map[uint64][]*member{}
	for _, number := range numbers {
		if m := o.Members[number]; m.deleted {
			m.deleted, deleters[m.Space] = false, append(deleters[m.Space], m)
		}
	}
	for _, number := range numbers {
		m := o.Members[number]
		if at := slices.IndexFunc(deleters[m.Space], func(other *member) bool { return other != m }); at >= 0 && m.Partial && !m.warned {
			m.warned = true
			o.ctx.Log.Warn(fmt.Sprintf("%s may lack rows of %s: %s has deleted keys there, and the job has no record of the older keys of "+
				"%[2]s; unless the tables never share a key, run: weir pipeline reload JOB %[2]s", m.Target, m.Source, deleters[m.Space][at].Source))
		}
	}
}

// sweep removes some of the keys that only former members have.
func (o *owners) sweep() {
	for visited := 0; o.Sweeps > 0 && visited < sweepKeys; visited += keyed.BatchKeys {
		var done bool
		o.sweepAt, done = o.keys.Read(o.sweepAt, keyed.BatchKeys, func(key *string, e *ownership) bool {
			if !o.isMember(e.Writer) && !slices.ContainsFunc(e.Replaced, o.isMember) {
				o.keys.Delete(flow.HashString(*key), key)
			}
			return true
		})
		o.ctx.State().Trim()
		if done {
			o.Sweeps, o.sweepAt = o.Sweeps-1, 0
		}
	}
}
