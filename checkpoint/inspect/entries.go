package inspect

import (
	"bufio"
	"errors"
	"fmt"
	"io"

	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/schema"
)

// ErrBadKey is in the chain of errors about a key that cannot be one of the state.
var ErrBadKey = errors.New("bad key")

func anyGroup(int) bool { return true }

// Entries calls visit with the entries of s, key group by key group. layout is that of s.Format. With a filter, only the entries of its key are visited.
func (c *Checkpoint) Entries(s *State, layout *schema.Layout, filter *schema.KeyFilter, visit func(schema.Entry) error) error {
	if !layout.Readable() {
		return fmt.Errorf("state %q of operator %q has no entries that could be shown: it was written as %q: %w", s.Name, s.Operator, s.Format, schema.ErrOpaque)
	}
	groups := anyGroup
	if filter != nil {
		groups = func(g int) bool { return filter.MayBeIn(g, s.vertex.MaxParallelism) }
	}
	sections := 0
	section := func(_ state.Section, body []byte, changed state.Hashes) error {
		if sections++; sections > 1 && s.kind == state.Broadcast {
			return nil // a copy of the first
		}
		return layout.Each(body, func(e schema.Entry) error {
			if outdated(e, changed) || filter != nil && !filter.Matches(e) {
				return nil
			}
			return visit(e)
		})
	}
	return c.Files(s.vertex, func(_ int, f *state.SnapshotFile) error {
		if s.kind == state.Keyed || s.kind == state.Changed {
			return f.Entries(s.Operator, s.Name, groups, section)
		}
		return f.Each(s.Operator, s.Name, nil, func(sec state.Section, body []byte) error { return section(sec, body, nil) })
	})
}

// outdated reports whether a newer file of an incremental checkpoint has the key of e, or has deleted it.
func outdated(e schema.Entry, changed state.Hashes) bool {
	if len(changed) == 0 {
		return false
	}
	hash, ok := e.Hash()
	return ok && changed.Has(hash)
}

// Lines calls visit with the entries of one state as JSON objects. line is valid during the call. The names are as for Find. key is nil for all keys,
// or as for schema.Layout.KeyFilter.
func (c *Checkpoint) Lines(operator, name string, key *string, visit func(line []byte) error) error {
	s, err := c.Find(operator, name)
	if err != nil {
		return err
	}
	layout := schema.ParseLayout(s.Format)
	if !layout.Readable() && c.Decode != nil && (s.kind == state.Keyed || s.kind == state.Changed) {
		if found, err := c.describedLines(s, key, visit); found || err != nil {
			return err
		}
	}
	var filter *schema.KeyFilter
	if key != nil && layout.Readable() {
		if filter, err = layout.KeyFilter(*key); err != nil {
			return fmt.Errorf("%w for state %q of operator %q: %w", ErrBadKey, s.Name, s.Operator, err)
		}
	}
	var line []byte
	return c.Entries(s, layout, filter, func(e schema.Entry) (err error) {
		if line, err = e.AppendJSON(line[:0]); err != nil {
			return err
		}
		return visit(line)
	})
}

// Dump writes what Lines visits, an object a line.
func (c *Checkpoint) Dump(w io.Writer, operator, name string, key *string) error {
	out := bufio.NewWriter(w)
	err := c.Lines(operator, name, key, func(line []byte) error {
		_, err := out.Write(append(line, '\n'))
		return err
	})
	return errors.Join(err, out.Flush())
}
