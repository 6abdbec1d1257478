package jars

import (
	"fmt"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// The section with the operator state of a chain: Flink's ID of the checkpoint, and the bytes of OperatorStates.java.
// Every subtask restores those of all, and the JVM takes its share. A chain without state has no section.
const (
	operatorSection = "flink.operators"
	operatorFormat  = "flink2"
)

// tablePrefix and Flink's ID of an operator name the table of its keyed state and timers. Table.java describes the entries.
const tablePrefix = "flink.keyed."

// chainState is what Weir stores for a chain (I3).
type chainState struct {
	ctx    *operators.Context
	key    codec.Key[string]
	tables []*state.Table[string, string]
	// restored is the operator state of each earlier subtask, and restoredID is Flink's ID of its checkpoint; 0 for none.
	restored   [][]byte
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

func (s *chainState) open(ctx *operators.Context, keyedOperators []string, firstID int64) (err error) {
	s.ctx, s.completed, s.restoredID = ctx, ctx.RestoredCheckpoint, firstID
	if s.key, err = entryKey(ctx.MaxParallelism); err != nil {
		return err
	}
	for _, id := range keyedOperators {
		table, err := keyed.OpenTable(ctx.State(), tablePrefix+id, s.key, codec.MustFor[string]())
		if err != nil {
			return err
		}
		s.tables = append(s.tables, table)
	}
	return ctx.Restore.All(ctx.UID, operatorSection, operatorFormat, func(section []byte) error {
		b := body{rest: section}
		if s.restoredID = b.int64(); b.err != nil {
			return fmt.Errorf("%w: the operator state has %d bytes", state.ErrDamaged, len(section))
		}
		s.restored = append(s.restored, append([]byte(nil), b.rest...))
		return nil
	})
}

func (s *chainState) flinkID(id flow.CheckpointID) int64 { return int64(id) + s.offset }

// addRestored completes opOpen.
func (s *chainState) addRestored(request *frame) {
	request.int64(s.restoredID).int32(len(s.restored))
	for _, part := range s.restored {
		request.bytes(part)
	}
	s.restored = nil
}

// serve takes replyChanges, or writes the answer to replyGet or replyScan.
func (s *chainState) serve(op byte, b *body, answer *frame) {
	index := b.int16()
	for b.more() && len(*answer) < frameBytes {
		key := string(b.bytes())
		if b.err != nil || index >= len(s.tables) || !s.ctx.Groups.Contains(groupOf(key)) {
			b.err = errDamaged
			return
		}
		switch table, hash := s.tables[index], s.key.Hash(&key); {
		case op == replyScan:
			scan(table, key, answer)
		case op == replyGet:
			value := table.Get(hash, &key)
			if answer.bool(value != nil); value != nil {
				answer.text(*value)
			}
		case b.bool():
			value, _ := table.Upsert(hash, &key)
			*value = string(b.bytes())
		default:
			table.Delete(hash, &key)
		}
	}
	s.ctx.State().Trim()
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

func (s *chainState) snapshot(to *state.Snapshot, id flow.CheckpointID, operatorState []byte) {
	if len(operatorState) > 0 {
		to.AddBytes(s.ctx.Section(operatorSection, state.Union, operatorFormat), append(*new(frame).int64(s.flinkID(id)), operatorState...))
	}
}
