package inspect

import (
	"slices"

	"github.com/weirstream/weir/state"
)

// DescriptionState is the name of a section of the kind state.Task in which an operator says what its entries are made of. It is for
// operators whose formats do not say so, as those of SQL.
const DescriptionState = "description"

// Decoder reads a keyed section by the description of its operator. It calls visit with the hash of each key, and the entry as a JSON
// object. key is nil for all keys.
type Decoder func(description []byte, format string, key *string, section []byte, visit func(hash uint64, line []byte) error) error

// describedLines is Lines for a state that c.Decode reads. found is false if the operator has written no description.
func (c *Checkpoint) describedLines(s *State, key *string, visit func(line []byte) error) (found bool, err error) {
	var description []byte
	err = c.Files(s.vertex, func(_ int, f *state.SnapshotFile) error {
		return f.Each(s.Operator, DescriptionState, nil, func(_ state.Section, body []byte) error {
			description = slices.Clone(body)
			return nil
		})
	})
	if err != nil || description == nil {
		return false, err
	}
	return true, c.Files(s.vertex, func(_ int, f *state.SnapshotFile) error {
		return f.Entries(s.Operator, s.Name, anyGroup, func(_ state.Section, body []byte, changed state.Hashes) error {
			return c.Decode(description, s.Format, key, body, func(hash uint64, line []byte) error {
				if changed.Has(hash) {
					return nil
				}
				return visit(line)
			})
		})
	})
}
