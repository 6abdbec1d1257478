package state

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// RunFinder looks keys up in a stored table, where it lies. It is not safe for concurrent use.
type RunFinder interface {
	// Find returns the value of a key, which is valid until the next call; nil if the key is not there.
	Find(key []byte) ([]byte, error)
	Close() error
}

// BatchFinder is a RunFinder that is faster if it knows the next keys, because their cache misses then overlap.
type BatchFinder interface {
	RunFinder
	// Expect announces one of the next keys of Find, in their order. It is a hint: Find may skip keys, or get others.
	Expect(key []byte) error
}

// MaxExpected is how many keys a BatchFinder remembers.
const MaxExpected = 256

// OpenFinder opens a stored table. previous is nil, or the closed finder of an earlier checkpoint of the same subtask:
// what it knows of their common files need not be read again.
type OpenFinder func(table StoredRuns, previous RunFinder) (RunFinder, error)

// finders are by whether they read sstables.
var finders = map[bool]OpenFinder{}

// RegisterFinder is called by the packages of the backends when they are loaded.
func RegisterFinder(sstables bool, open OpenFinder) { finders[sstables] = open }

// Finder opens the state of a Table for lookups. It returns nil if f does not have all of that state in runs that can
// be searched: read its Entries then.
func (f *SnapshotFile) Finder(operator, name string, previous RunFinder) (RunFinder, error) {
	t := f.runsOf(operator, name)
	if t == nil || finders[t.sstables] == nil {
		return nil, nil
	}
	return finders[t.sstables](StoredRuns{Directory: t.directory, Files: f.runFiles}, previous)
}

// runsOf returns nil unless f has all of the state of a Table in runs of the current format.
func (f *SnapshotFile) runsOf(operator, name string) *StoredTable {
	i := slices.IndexFunc(f.tables, func(t *StoredTable) bool { return t.sectionOf(operator, name) >= 0 })
	if i < 0 || f.tables[i].Form != rowsForm || f.tables[i].format1 ||
		slices.ContainsFunc(f.index, func(e entry) bool { return e.Operator == operator && e.Name == name }) {
		return nil
	}
	return f.tables[i]
}

// ScanRuns visits the entries of some key groups of a Table whose keys are strings, without copying them into sections.
// A key is valid during the call. ScanRuns reports false if f does not have that state in runs: read its Entries then.
func (f *SnapshotFile) ScanRuns(operator, name string, want func(group int) bool, visit func(key, value []byte) error) (bool, error) {
	t := f.runsOf(operator, name)
	if t == nil {
		return false, nil
	}
	scan, err := t.open()
	for g := t.Groups.From; g < t.Groups.To && err == nil; g++ {
		if want(g) {
			err = scan(firstOf(g, t.MaxGroups), firstOf(g+1, t.MaxGroups), func(key, value []byte) error {
				for end := hashBytes; end < len(key); end++ {
					if key[end] < 0x80 { // the last byte of the string's length
						return visit(key[end+1:], value)
					}
				}
				return errStoredEntry
			})
		}
	}
	if err != nil {
		err = fmt.Errorf("%s: state %q of operator %q: %w", f.name, name, operator, err)
	}
	return true, err
}

// AppendStoredKey appends the key that a RunFinder takes. encoded is the key as sections have it.
func AppendStoredKey(buf []byte, hash uint64, encoded []byte) []byte {
	return append(binary.BigEndian.AppendUint64(buf, hash), encoded...)
}
