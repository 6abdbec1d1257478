package failedrows

import (
	"encoding/binary"
	"maps"
	"slices"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
)

// format is that of a stored Set: varints with its count, and then the place, the length and the sums of each cell.
const stateName, format = "failed-rows", "failedrows1"

// Open returns the Set of an operator, which is restored, and added to each snapshot. After a rescale the first subtask has all messages.
func Open(ctx *operators.Context) (*Set, error) {
	s := new(Set)
	ctx.State().OnSnapshot(func(snap *state.Snapshot) { s.Snapshot(ctx, snap) })
	if ctx.Restore == nil || !ctx.Restore.Kept && ctx.Subtask > 0 {
		return s, nil
	}
	return s, ctx.Restore.All(ctx.UID, stateName, format, s.merge)
}

// Snapshot adds s to a snapshot, unless it is empty. It is for an operator that derives its failures from other state, and needs no Open.
func (s *Set) Snapshot(ctx *operators.Context, snap *state.Snapshot) {
	if len(s.cells) > 0 {
		snap.FailedRows += s.count
		snap.AddBytes(ctx.Section(stateName, state.Task, format), s.encode())
	}
}

// Read adds the messages that an operator has written to a file.
func (s *Set) Read(f *state.SnapshotFile, uid string) error {
	return f.Each(uid, stateName, nil, func(_ state.Section, body []byte) error { return s.merge(body) })
}

func (s *Set) encode() []byte {
	body := binary.AppendVarint(nil, s.count)
	for _, place := range slices.Sorted(maps.Keys(s.cells)) {
		for _, n := range append(cell{int64(place), int64(len(s.cells[place]))}, s.cells[place]...) {
			body = binary.AppendVarint(body, n)
		}
	}
	return body
}

// merge adds the messages of an encoded Set.
func (s *Set) merge(body []byte) error {
	var numbers []int64
	for len(body) > 0 || numbers == nil {
		n, size := binary.Varint(body)
		if size <= 0 {
			return state.ErrDamaged
		}
		numbers, body = append(numbers, n), body[size:]
	}
	s.count += numbers[0]
	const header = 2 // the place and the length
	for rest := numbers[1:]; len(rest) > 0; rest = rest[header+rest[1]:] {
		if len(rest) < header || rest[1] < 0 || rest[1] > int64(len(rest)-header) {
			return state.ErrDamaged
		}
		s.addTo(uint64(rest[0]), rest[header:header+rest[1]])
	}
	return nil
}
