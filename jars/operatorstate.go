package jars

import (
	"fmt"
	"maps"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// The section with operator state: Flink's ID of the checkpoint, and the bytes of OperatorStates.java, which are a
// header and an entry for each stateful operator. Each operator has a section under its own UID. Earlier releases wrote
// one for a whole chain, under the UID of its head. Every subtask restores those of all, and the JVM takes its share.
const (
	operatorSection = "flink.operators"
	operatorFormat  = "flink2"
	// subtaskBytes is the size of the header: the subtask's index, the parallelism, and a byte such as endingNone.
	subtaskBytes = 9
)

// restoredPart is a section without the entries of other chains. ofHead says that its header describes this chain's head.
type restoredPart struct {
	ofHead bool
	bytes  []byte
}

// nextEntry reads one entry of a section, and returns it with the ID of its operator.
func nextEntry(b *body) (id string, entry []byte) {
	all := b.rest
	id = string(b.bytes())
	b.bytes() // the operator's name
	if b.bool() {
		for states := b.int32(); states > 0 && b.err == nil; states-- {
			b.bytes()             // the state's name
			b.bytes()             // how it is distributed
			b.take(8 * b.int32()) // the offsets of its elements
		}
		b.bytes()
	}
	return id, all[:len(all)-len(b.rest)]
}

// restoreOperators collects the state of the chain's operators. It also keeps the entries that no operator of the job
// claims, for the JVM to refuse.
func (s *chainState) restoreOperators(p *plan) error {
	owners := []string{s.vertex.UID}
	if s.vertex.Operators != nil {
		owners = ownersOf(s.ctx.Restore, operatorSection)
	}
	for _, uid := range owners {
		err := s.ctx.Restore.All(uid, operatorSection, operatorFormat, func(section []byte) error {
			b := body{rest: section}
			s.restoredID = b.int64()
			part := restoredPart{uid == s.vertex.UID, slices.Clone(b.take(subtaskBytes))}
			for b.more() {
				if id, entry := nextEntry(&b); !p.runsElsewhere(id, s.vertex) {
					part.bytes = append(part.bytes, entry...)
				}
			}
			if b.err != nil {
				return fmt.Errorf("%w: cannot parse the %d bytes of operator state of %s", state.ErrDamaged, len(section), uid)
			}
			if part.ofHead || len(part.bytes) > subtaskBytes {
				s.restored = append(s.restored, part)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// runsElsewhere reports whether an operator is in another chain than own.
func (p *plan) runsElsewhere(operator string, own *vertex) bool {
	return slices.ContainsFunc(p.Vertices, func(v vertex) bool { return v.UID != own.UID && slices.Contains(v.Operators, operator) })
}

// addRestored completes opOpen.
func (s *chainState) addRestored(request *frame) {
	request.int64(s.restoredID).int32(len(s.restored))
	for _, part := range s.restored {
		request.bool(part.ofHead).bytes(part.bytes)
	}
	s.restored = nil
}

// snapshotOperators divides what the JVM has saved into sections. A head without state has one if its input has ended.
func (s *chainState) snapshotOperators(to *state.Snapshot, id flow.CheckpointID, saved []byte) error {
	if len(saved) == 0 {
		return nil
	}
	b := body{rest: saved}
	header := append(*new(frame).int64(s.flinkID(id)), b.take(subtaskBytes)...)
	sections := map[string][]byte{}
	if header[len(header)-1] != endingNone {
		sections[s.vertex.UID] = slices.Clone(header)
	}
	for b.more() {
		operator, entry := nextEntry(&b)
		uid := s.vertex.owner(operator)
		if sections[uid] == nil {
			sections[uid] = slices.Clone(header)
		}
		sections[uid] = append(sections[uid], entry...)
	}
	for _, uid := range slices.Sorted(maps.Keys(sections)) {
		kind := state.Union
		if len(sections[uid]) == len(header) && !s.vertex.Source {
			kind = state.Task // a job that lacks the operator loses nothing
		}
		to.AddBytes(state.Section{Operator: uid, Name: operatorSection, Kind: kind, Format: operatorFormat}, sections[uid])
	}
	return b.err
}
