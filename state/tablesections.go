package state

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
)

// Whoever does not adopt a stored table reads it as the sections that a whole snapshot would have: a job on the heap, a job whose types have changed,
// and people. No codec is needed for that.

// RunScanner visits the entries of a stored table with from ≤ key < to, in the order of their keys. A nil to is the end.
type RunScanner func(from, to []byte, visit func(key, value []byte) error) error

var openRuns = func(StoredRuns) (RunScanner, error) {
	return nil, errors.New("the state is stored as runs, and this program has no reader of them: import package state/disk")
}

// RegisterRunReader is called by package state/disk when it is loaded. That package knows the format of runs, and it stands above this one.
func RegisterRunReader(open func(StoredRuns) (RunScanner, error)) { openRuns = open }

var openSSTables = func(StoredRuns) (RunScanner, error) {
	return nil, errors.New("the state was written by the backend pebble, which this program does not link: import package state/disk/pebbledb")
}

// RegisterSSTableReader is RegisterRunReader for package state/disk/pebbledb.
func RegisterSSTableReader(open func(StoredRuns) (RunScanner, error)) { openSSTables = open }

// hashBytes at the front of a stored key are its hash.
const hashBytes = keyAt - hashAt

var errStoredEntry = fmt.Errorf("%w: an entry of a run does not parse", ErrDamaged)

// eachOfTables is Each for the stored tables. Long lists go to long, unless that is nil.
func (f *SnapshotFile) eachOfTables(operator, name string, want func(Section) bool, read func(s Section, body []byte) error, long func(Section, storedList) error) error {
	for _, t := range f.tables {
		i := t.sectionOf(operator, name)
		if i < 0 {
			continue
		}
		out := &sectionCutter{table: t, sec: t.Sections[i], read: read, long: long, bodies: make([]cutBody, t.Groups.Len())}
		for g := range out.bodies {
			out.sec.KeyGroup = t.Groups.From + g
			out.bodies[g].wanted = want == nil || want(out.sec)
		}
		if err := out.cut(i); err != nil {
			return fmt.Errorf("%s: state %q of operator %q: %w", f.name, name, operator, err)
		}
	}
	return nil
}

// copyTables is CopyTo for the stored tables.
func (f *SnapshotFile) copyTables(w *SnapshotWriter, keep func(*Section) bool) error {
	copied := map[Section]bool{}
	for _, t := range f.tables {
		for _, sec := range t.Sections {
			renamed := sec
			if copied[sec] || sec.Kind != Keyed || !keep(&renamed) {
				continue
			}
			copied[sec] = true
			err := f.eachOfTables(sec.Operator, sec.Name, nil, func(s Section, body []byte) error {
				renamed.KeyGroup = s.KeyGroup
				return w.Write(renamed, body)
			}, func(s Section, l storedList) error {
				renamed.KeyGroup = s.KeyGroup
				return l.writeTo(w, renamed)
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// sectionOf is the number of a state among the Sections of t, or -1. Fronts are shown as parts of their lists.
func (t *TableSpec) sectionOf(operator, name string) int {
	return slices.IndexFunc(t.Sections, func(s Section) bool { return s.Operator == operator && s.Name == name && t.Form != frontsForm })
}

func (t *StoredTable) open() (RunScanner, error) {
	if t.sstables {
		return openSSTables(StoredRuns{Directory: t.directory, Files: t.file.runFiles})
	}
	return openRuns(StoredRuns{t.directory, t.file.runFiles, t.format1})
}

// sectionCutter collects the entries of one state of a stored table in sections.
type sectionCutter struct {
	table   *StoredTable
	sec     Section
	read    func(s Section, body []byte) error
	long    func(Section, storedList) error
	head    []byte    // of each section
	counted bool      // head ends with room for the number of entries
	bodies  []cutBody // by key group
	size    int       // of all bodies
}

type cutBody struct {
	wanted bool
	data   []byte
	n      uint32
}

// cut reads state number i of the table.
func (c *sectionCutter) cut(i int) error {
	if !slices.ContainsFunc(c.bodies, func(b cutBody) bool { return b.wanted }) {
		return nil
	}
	scan, err := c.table.open()
	if err != nil {
		return err
	}
	switch t := c.table; t.Form {
	case rowsForm:
		c.head, c.counted = append(slices.Clip(t.Head), 0, 0, 0, 0), true
		err = c.byGroup(scan, func(hash uint64, key, value []byte) error { return c.add(hash, key, value) })
	case valuesForm:
		c.head = t.Head
		err = c.byGroup(scan, func(hash uint64, _, value []byte) error { return c.add(hash, nil, value) })
	case statesForm:
		err = c.cutState(scan, i)
	case RecordsForm:
		err = c.cutRecords(scan, i)
	case timersForm:
		err = scan(t.Head[timersHead:], nil, func(_, value []byte) error {
			if len(value) < hashBytes {
				return errStoredEntry
			}
			return c.add(binary.LittleEndian.Uint64(value), nil, value[hashBytes:])
		})
	}
	if err != nil {
		return err
	}
	return c.flush()
}

// byGroup visits the entries of the key groups that are wanted.
func (c *sectionCutter) byGroup(scan RunScanner, visit func(hash uint64, key, value []byte) error) error {
	for i, b := range c.bodies {
		if !b.wanted {
			continue
		}
		g, groups := c.table.Groups.From+i, c.table.MaxGroups
		err := scan(firstOf(g, groups), firstOf(g+1, groups), func(key, value []byte) error {
			if len(key) < hashBytes {
				return errStoredEntry
			}
			return visit(binary.BigEndian.Uint64(key), key[hashBytes:], value)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *sectionCutter) cutRecords(scan RunScanner, side int) error {
	_, last := c.table.RecordTimes()
	return c.byGroup(scan, func(hash uint64, _, value []byte) error {
		return EachRecord(value, func(of int, record []byte) error {
			if t, _ := binary.Varint(record); of != side || flow.Time(t) > last {
				return nil
			}
			return c.add(hash, nil, record)
		})
	})
}

// add takes one entry, which is key and then value.
func (c *sectionCutter) add(hash uint64, key, value []byte) error {
	g := flow.KeyGroup(hash, c.table.MaxGroups)
	if !c.table.Groups.Contains(g) || !c.bodies[g-c.table.Groups.From].wanted {
		return nil
	}
	b := &c.bodies[g-c.table.Groups.From]
	if b.n++; b.n == 1 {
		b.data = bytes.Clone(c.head)
	}
	b.data = append(append(b.data, key...), value...)
	if c.size += len(key) + len(value); c.size < coldBody {
		return nil
	}
	return c.flush()
}

func (c *sectionCutter) flush() error {
	for i, b := range c.bodies {
		if b.n == 0 {
			continue
		}
		if c.counted {
			binary.LittleEndian.PutUint32(b.data[len(c.head)-4:], b.n)
		}
		c.sec.KeyGroup, c.bodies[i] = c.table.Groups.From+i, cutBody{wanted: true}
		if err := c.read(c.sec, b.data); err != nil {
			return err
		}
	}
	c.size = 0
	return nil
}

// EachRecord visits the records in a value of RecordsForm. Each stands behind 4 bytes: its length times two, plus its side.
func EachRecord(value []byte, visit func(side int, record []byte) error) error {
	for len(value) > 0 {
		if len(value) < 4 || int(binary.LittleEndian.Uint32(value)/2) > len(value)-4 {
			return errStoredEntry
		}
		head := binary.LittleEndian.Uint32(value)
		end := 4 + head/2
		if err := visit(int(head%2), value[4:end:end]); err != nil {
			return err
		}
		value = value[end:]
	}
	return nil
}

// RecordsHead is the Head of a table of records. start is that of their window. Those with a time behind last are in a later window too, and count there.
func RecordsHead(start, last flow.Time) []byte { return appendStamp(appendStamp(nil, start), last) }

// RecordTimes is what RecordsHead was given.
func (t *StoredTable) RecordTimes() (start, last flow.Time) {
	return flow.Time(binary.LittleEndian.Uint64(t.Head)), flow.Time(binary.LittleEndian.Uint64(t.Head[8:]))
}
