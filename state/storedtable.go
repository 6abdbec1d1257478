package state

import (
	"encoding/binary"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/fields"
)

// TableForm says what the entries of a table on the disk are. Their keys begin with a hash of 8 bytes, but for timers. The numbers are in checkpoints.
type TableForm uint8

const (
	// rowsForm has a key and its value. Head stands in front of each section.
	rowsForm TableForm = 1
	// valuesForm is rowsForm whose sections have the values alone.
	valuesForm TableForm = 2
	// statesForm has the entries of a Backend. Head has two bytes for each state (Backend.tableSpec), and then their cutoffs (appendCutoffs).
	statesForm TableForm = 3
	// frontsForm has the chunks of the long lists of one state. Head lists the fronts.
	frontsForm TableForm = 4
	// RecordsForm has values as EachRecord reads them, and a section for each side. Head is what RecordsHead makes.
	RecordsForm TableForm = 5
	// timersForm has the entries of timeservice. Head is their number, and the key from which on they count.
	timersForm TableForm = 6
)

// TableSpec describes a table that an incremental checkpoint keeps as runs.
type TableSpec struct {
	Form TableForm
	// Sections are the states in the table, as a whole snapshot has them.
	Sections []Section
	// Layout names what else the entries depend on. A table of another Layout is not adopted.
	Layout string
	Head   []byte
	// Groups are the subtask's key groups, of MaxGroups in all.
	Groups    flow.KeyGroupRange
	MaxGroups int
}

// StoredTable is a table in a checkpoint.
type StoredTable struct {
	TableSpec
	directory []byte
	format1   bool // see StoredRuns
	sstables  bool // written by a PebbleDisk
	file      *SnapshotFile
}

// The sections of kind Runs: the runs themselves, and the list of the tables with their directories.
var (
	runsSection   = Section{Name: "runs", Kind: Runs, Format: "runs2"}
	tablesSection = Section{Name: "tables", Kind: Runs, Format: "tables2"}
)

// sstablesFormat is the format of both sections when they come from a PebbleDisk.
const sstablesFormat = "pebble1"

// CopiesFormat is that of Task sections with copies of records, which a restore needs only if it adopts runs.
const CopiesFormat = "copies1"

// onlyBesideRuns reports whether s repeats records or keys of another state, for a restore that adopts the runs of that state.
func (s Section) onlyBesideRuns() bool {
	return s.Kind == Task && (s.Format == CopiesFormat || s.Format == timerCountsFormat || strings.HasPrefix(s.Format, "timers1("))
}

// addTable freezes what a has on the disk for s, which must have an upload.
func (s *Snapshot) addTable(a *account, spec TableSpec) {
	mustDisk(s.upload.Freeze(a.number))
	s.tables = append(s.tables, spec)
}

// InRuns reports whether a state was added to s as runs.
func (s *Snapshot) InRuns(operator, name string) bool {
	return slices.ContainsFunc(s.tables, func(t TableSpec) bool { return t.sectionOf(operator, name) >= 0 })
}

// HasNewRuns reports, after WriteFile, whether the file itself has runs. The disk then knows them by Snapshot.Name, so the file must be
// stored under that name.
func (s *Snapshot) HasNewRuns() bool { return s.newRuns }

// writeTables writes the new runs and the list of the tables. It leaves those files in s.older that are needed.
func (s *Snapshot) writeTables(w *SnapshotWriter) error {
	if len(s.tables) == 0 {
		s.older = nil
		return nil
	}
	runs, tables := runsSection, tablesSection
	if s.sstables {
		runs.Format, tables.Format = sstablesFormat, sstablesFormat
	}
	if err := w.Write(runs, nil); err != nil {
		return err
	}
	before := w.size
	directories, older, err := s.upload.Write(RunTarget{
		Name: s.sharedName(), Write: w.extend, Offset: w.size, Older: s.older, MaxFiles: maxOlder, SmallFile: s.smallFile,
		Postponed: func() { s.unsettled = true },
	})
	s.older, s.newRuns = older, w.size > before
	if err != nil {
		return err
	}
	var b []byte
	for i, t := range s.tables {
		b = fields.AppendInts(b, int(t.Form), t.MaxGroups, t.Groups.To, t.Groups.From, len(t.Sections))
		for _, sec := range t.Sections {
			b = appendSection(b, sec)
		}
		b = fields.AppendBytes(fields.AppendBytes(fields.AppendBytes(b, t.Layout), t.Head), directories[i])
	}
	return w.Write(tables, b)
}

func (f *SnapshotFile) readTables() error {
	return f.Each("", tablesSection.Name, func(s Section) bool { return s.Kind == Runs }, func(s Section, body []byte) error {
		in := fields.NewReader(body)
		for in.More() {
			t := &StoredTable{file: f, format1: s.Format == "tables1", sstables: s.Format == sstablesFormat}
			t.Form, t.MaxGroups = TableForm(in.Int(int64(timersForm))), int(in.Int(flow.MaxKeyGroups))
			t.Groups.To = int(in.Int(int64(t.MaxGroups)))
			t.Groups.From = int(in.Int(int64(t.Groups.To - 1)))
			for range in.Count() {
				t.Sections = append(t.Sections, readSection(in))
			}
			t.Layout, t.Head, t.directory = in.Text(), in.Bytes(), in.Bytes()
			in.Require(len(t.Sections) > 0 && t.Form > 0 && len(t.Head) >= t.leastHead())
			f.tables = append(f.tables, t)
		}
		if !in.Done() {
			return fmt.Errorf("%w: the list of tables does not parse", ErrDamaged)
		}
		return nil
	})
}

// leastHead is how many bytes the Head of such a table has at least.
func (t *TableSpec) leastHead() int {
	switch t.Form {
	case statesForm:
		return 2 * len(t.Sections)
	case RecordsForm:
		return len(RecordsHead(0, 0))
	case timersForm:
		return timersHead
	}
	return 0
}

// tables lists the stored tables of an operator, of one form, that have some of the key groups. They are in the order of their key groups.
func (r *Restore) tables(operator string, form TableForm, groups flow.KeyGroupRange) (all []*StoredTable) {
	if r == nil {
		return nil
	}
	for _, f := range r.Files {
		for _, t := range f.tables {
			if (!r.Kept || f == r.Own) && t.Form == form && t.Sections[0].Operator == operator && t.Groups.From < groups.To && groups.From < t.Groups.To {
				all = append(all, t)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b *StoredTable) int { return a.Groups.From - b.Groups.From })
	return all
}

// Adoptable lists the tables in r that can be adopted for a state of spec, whose Head does not count. rest is r without them, for the sections that
// the state has besides. If the state's type has changed, or c is nil or cannot adopt, there are no tables and rest is r: it shows them as sections.
func (c *Cold) Adoptable(r *Restore, spec TableSpec) (tables []*StoredTable, rest *Restore) {
	if !c.adopts() {
		return nil, r
	}
	for _, t := range r.tables(spec.Sections[0].Operator, spec.Form, spec.Groups) {
		if t.Sections[0].Name != spec.Sections[0].Name {
			continue
		}
		if !slices.Equal(t.Sections, spec.Sections) || t.Layout != spec.Layout || t.MaxGroups != spec.MaxGroups {
			return nil, r
		}
		tables = append(tables, t)
	}
	if len(tables) == 0 {
		return nil, r
	}
	return tables, r.withoutTables()
}

func (c *Cold) adopts() bool {
	if c == nil {
		return false
	}
	_, ok := c.disk.(SharingDisk)
	return ok
}

func (r *Restore) withoutTables() *Restore {
	rest := *r
	rest.Files = nil
	for _, f := range r.Files {
		bare := *f
		if bare.tables, rest.Files = nil, append(rest.Files, &bare); f == r.Own {
			rest.Own = &bare
		}
	}
	return &rest
}

// firstOf is the least key of a key group on the disk, without the number of its table; nil behind the last group.
func firstOf(group, groups int) []byte {
	first := (uint64(group)<<32 + uint64(groups) - 1) / uint64(groups) // the least upper half of a hash that is in the group
	if first > math.MaxUint32 {
		return nil
	}
	return binary.BigEndian.AppendUint64(nil, first<<32)
}

// adoptGroups takes what t has of some key groups.
func (a *account) adoptGroups(t *StoredTable, groups flow.KeyGroupRange) error {
	return a.adopt(t, firstOf(max(groups.From, t.Groups.From), t.MaxGroups), firstOf(min(groups.To, t.Groups.To), t.MaxGroups))
}

func (a *account) adopt(t *StoredTable, from, to []byte) error {
	files := slices.Clone(t.file.runFiles)
	for i, f := range files {
		files[i].Shared = a.cold.sharedAs(path.Base(f.Name), f.Size)
	}
	var err error
	if t.sstables == a.cold.onPebble() {
		err = a.cold.disk.(SharingDisk).Adopt(a.number, StoredRuns{t.directory, files, t.format1}, from, to)
	} else {
		err = a.copyEntries(t, from, to)
	}
	if err != nil {
		return fmt.Errorf("state %q of operator %q: %w", t.Sections[0].Name, t.Sections[0].Operator, &DiskError{err})
	}
	a.cold.adopted++
	return nil
}

// copyEntries adopts a table that the other backend wrote. Both have the same entries, so nothing is decoded.
func (a *account) copyEntries(t *StoredTable, from, to []byte) error {
	scan, err := t.open()
	if err != nil {
		return err
	}
	whole := slices.Clone(a.prefix)
	return scan(from, to, func(key, value []byte) error {
		whole = append(whole[:len(a.prefix)], key...)
		return a.cold.disk.Put(whole, value)
	})
}

// SSTables lists the tables in f that the backend pebble wrote.
func (f *SnapshotFile) SSTables() (all []StoredRuns) {
	for _, t := range f.tables {
		if t.sstables {
			all = append(all, StoredRuns{Directory: t.directory, Files: f.runFiles})
		}
	}
	return all
}

// Adopted is how many stored tables were adopted at the restore.
func (c *Cold) Adopted() int { return c.adopted }
