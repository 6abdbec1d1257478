package state

import (
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/internal/fields"
	"github.com/weirstream/weir/state/schema"
)

// ErrOtherType is in the chain of errors about state whose stored type cannot be converted to the type that the job has now.
var ErrOtherType = errors.New("the type of the state has changed")

// WholeState stands in Evolution.Dropped for a state that the job no longer declares.
const WholeState = "all entries"

// Evolution is a state that was stored with other types than the job has now, and was converted.
type Evolution struct {
	Operator, Name string
	// Changes says in words what has happened to the fields.
	Changes []string
	// Dropped names what is discarded: the paths of fields, or WholeState.
	Dropped []string

	written, read string
	migration     *schema.Migration
}

// Evolved lists the states that were converted so far.
func (r *Restore) Evolved() []Evolution {
	if r == nil {
		return nil
	}
	return r.evolved
}

// inFormat returns the body of a section of f in the format that the job reads.
func (r *Restore) inFormat(format string, f *SnapshotFile, s Section, body []byte) ([]byte, error) {
	if s.Format == format {
		return body, nil
	}
	i := slices.IndexFunc(r.evolved, func(e Evolution) bool {
		return e.Operator == s.Operator && e.Name == s.Name && e.written == s.Format && e.read == format
	})
	if i < 0 {
		written, err := f.WholeFormat(s)
		if err != nil {
			return nil, err
		}
		m, err := migration(written, format)
		if err != nil {
			return nil, err
		}
		i, r.evolved = len(r.evolved), append(r.evolved, Evolution{s.Operator, s.Name, m.Changes, m.Dropped, s.Format, format, m})
	}
	body, err := r.evolved[i].migration.Convert(body)
	switch {
	case errors.Is(err, codec.ErrDamaged):
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrOtherType, err)
	}
	return body, nil
}

// migration plans how the job reads a whole format that was written. The error is an ErrOtherType.
func migration(written, read string) (*schema.Migration, error) {
	m, err := schema.NewMigration(written, codec.Whole(read))
	if err != nil {
		return nil, fmt.Errorf("%w: %w\ngo back to the old type, or convert or drop the state with package savepoint; to start the operator "+
			"without its state, give it a new UID and allow non-restored state", ErrOtherType, err)
	}
	return m, nil
}

// filesFor is the files to look for a state in. A fresh start has none. Neither has a dry run, which compares the formats.
func (r *Restore) filesFor(name, format string) []*SnapshotFile {
	switch {
	case r == nil:
		return nil
	case r.dryRun != nil:
		r.dryRun.compare(name, format)
		return nil
	}
	return r.Files
}

// typesSection has the whole text of the fingerprints that are shortened in the index, each behind its length. Types of many fields need it to evolve.
var typesSection = Section{Name: "long types", Kind: Task, Format: "texts1"}

// writeTypes writes typesSection, if there is any such fingerprint.
func (w *SnapshotWriter) writeTypes(tables []TableSpec) error {
	var wholes []string
	for _, t := range tables {
		for _, s := range t.Sections {
			wholes = append(wholes, codec.Unshortened(s.Format)...)
		}
	}
	for i, e := range w.index {
		if i == 0 || e.Format != w.index[i-1].Format {
			wholes = append(wholes, codec.Unshortened(e.Format)...)
		}
	}
	if len(wholes) == 0 {
		return nil
	}
	slices.Sort(wholes)
	var body []byte
	for _, whole := range slices.Compact(wholes) {
		body = fields.AppendBytes(body, whole)
	}
	return w.Write(typesSection, body)
}

// WholeFormat is the format of a section of f, with no fingerprint in it shortened.
func (f *SnapshotFile) WholeFormat(s Section) (string, error) {
	wholes := codec.Unshortened(s.Format)
	err := f.Each("", typesSection.Name, nil, func(_ Section, body []byte) error {
		in := fields.NewReader(body)
		for in.More() {
			wholes = append(wholes, in.Text())
		}
		if !in.Done() {
			return ErrDamaged
		}
		return nil
	})
	return codec.Expand(s.Format, wholes), err
}
