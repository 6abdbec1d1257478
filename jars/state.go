package jars

import (
	"slices"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// tablePrefix and Flink's ID of an operator name the table of its keyed state and timers. StateTable.java describes the entries.
const tablePrefix = "flink.keyed."

// batchEntries is how many changes are applied at once. Their rows fit the processor's cache.
const batchEntries = 256

// tableServer gives a JVM access to some key groups of tables.
type tableServer struct {
	key    codec.Key[string]
	groups flow.KeyGroupRange
	tables []*state.Table[string, string]
	rows   [batchEntries]*string // scratch of apply
}

// chainState is what Weir stores for a chain (I3).
type chainState struct {
	tableServer
	ctx    *operators.Context
	vertex *vertex
	stores []*keyed.Store // one for each table
	// restored is the operator state of each earlier subtask, and restoredID is Flink's ID of its checkpoint; 0 for none.
	restored   []restoredPart
	restoredID int64
	// offset is the coordinator's, which comes before the first barrier.
	offset    int64
	completed flow.CheckpointID
}

// entryKey hashes the key of an entry into the key group that its first two bytes name (I2).
func entryKey(groups int) (codec.Key[string], error) {
	key, err := codec.KeyFor[string]()
	key.Hash = func(k *string) uint64 { return groupHash(groupOf(*k), groups, flow.HashString(*k)) }
	hash := key.Hash
	key.HashAll = func(keys []string, out []uint64) {
		for i := range keys {
			out[i] = hash(&keys[i])
		}
	}
	return key, err
}

func groupOf(key string) int {
	if len(key) < 2 {
		return 0
	}
	return int(key[0])<<8 | int(key[1])
}

func (s *chainState) open(ctx *operators.Context, p *plan, v *vertex) (err error) {
	s.ctx, s.vertex, s.completed, s.restoredID = ctx, v, ctx.RestoredCheckpoint, p.firstID(ctx.RestoredCheckpoint)
	s.groups = ctx.Groups
	if s.key, err = entryKey(ctx.MaxParallelism); err != nil {
		return err
	}
	for _, id := range v.Keyed {
		if err := s.openTable(id); err != nil {
			return err
		}
	}
	return s.restoreOperators(p)
}

// openTable restores the table of an operator from under whatever UID it was stored.
func (s *chainState) openTable(id string) error {
	name, own := tablePrefix+id, *s.ctx
	own.UID, own.Restore = s.vertex.owner(id), nil
	table, err := keyed.OpenTable(own.State(), name, s.key, codec.MustFor[string]())
	if err != nil {
		return err
	}
	s.stores, s.tables = append(s.stores, own.State()), append(s.tables, table)
	for _, uid := range ownersOf(s.ctx.Restore, name) {
		if err := table.Rows.Restore(s.ctx.Restore, uid, name); err != nil {
			return err
		}
	}
	return nil
}

// ownersOf returns the UIDs under which r, which may be nil, has sections of a name.
func ownersOf(r *state.Restore, name string) (uids []string) {
	if r == nil {
		return nil
	}
	for _, f := range r.Files {
		for _, section := range f.Sections() {
			if section.Name == name && !slices.Contains(uids, section.Operator) {
				uids = append(uids, section.Operator)
			}
		}
	}
	return uids
}

func (s *chainState) flinkID(id flow.CheckpointID) int64 { return int64(id) + s.offset }

func (s *chainState) serve(op byte, b *body, answer *frame) {
	s.answer(op, b, answer)
	s.ctx.State().Trim()
}

// answer takes replyChanges, or writes the answer to replyGet or replyScan.
func (s *tableServer) answer(op byte, b *body, answer *frame) {
	index := b.int16()
	if index >= len(s.tables) {
		b.err = errDamaged
		return
	}
	table := s.tables[index]
	keys, hashes := make([]string, 0, batchEntries), make([]uint64, 0, batchEntries)
	var values []string
	var deleted []int
	for b.more() {
		bytes := b.bytes()
		key := unsafe.String(unsafe.SliceData(bytes), len(bytes)) // a reply is never reused, and the table copies its keys
		if b.err != nil || !s.groups.Contains(groupOf(key)) {
			b.err = errDamaged
			return
		}
		keys = append(keys, key)
		hashes = append(hashes, s.key.Hash(&keys[len(keys)-1]))
		switch {
		case op == replyScan:
			scan(table, key, answer)
		case op == replyGet:
		case b.bool():
			values = append(values, string(b.bytes()))
		default:
			values, deleted = append(values, ""), append(deleted, len(values))
		}
		if op == replyChanges && (len(keys) == batchEntries || !b.more()) {
			s.apply(table, hashes, keys, values, deleted)
			hashes, keys, values, deleted = hashes[:0], keys[:0], values[:0], deleted[:0]
		}
	}
	if op == replyGet {
		get(table, hashes, keys, answer)
	}
}

// apply makes changes in their order, since a key may be repeated. deleted has the indexes of those that are deletions.
func (s *tableServer) apply(table *state.Table[string, string], hashes []uint64, keys, values []string, deleted []int) {
	if len(deleted) > 0 && !table.Rows.Spilled() {
		table.UpsertBatch(hashes, keys, s.rows[:]) // overlaps the cache misses, which each Delete would wait for
	}
	from := 0
	put := func(to int) {
		if to > from {
			table.UpsertBatch(hashes[from:to], keys[from:to], s.rows[:])
		}
		for i, value := range values[from:to] {
			*s.rows[i] = value
		}
	}
	for _, i := range deleted {
		put(i)
		table.Delete(hashes[i], &keys[i])
		from = i + 1
	}
	put(len(keys))
	clear(s.rows[:])
}

// get answers for as many keys as fill a frame.
func get(table *state.Table[string, string], hashes []uint64, keys []string, answer *frame) {
	state.ReadAhead(table.Rows, len(keys), func(i int) string { return keys[i] })
	for i := 0; i < len(keys) && len(*answer) < frameBytes; i++ {
		value := table.Get(hashes[i], &keys[i])
		answer.bool(value != nil)
		if value != nil {
			answer.text(*value)
		}
	}
}

func scan(table *state.Table[string, string], prefix string, answer *frame) {
	at, visited := len(*answer), uint32(0)
	answer.int32(0)
	table.Rows.ReadGroup(groupOf(prefix), func(k, _ unsafe.Pointer) {
		if visited++; strings.HasPrefix(*(*string)(k), prefix) {
			answer.text(*(*string)(k))
		}
	})
	be.PutUint32((*answer)[at:], visited)
}

func (s *chainState) snapshot(to *state.Snapshot, id flow.CheckpointID, operatorState []byte) error {
	if err := s.snapshotOperators(to, id, operatorState); err != nil {
		return err
	}
	for _, store := range s.stores {
		if err := store.Snapshot(to); err != nil {
			return err
		}
	}
	return nil
}
