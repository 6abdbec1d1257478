package state

import (
	"encoding/binary"
	"slices"
)

// RunFinder looks keys up in a stored table, where it lies. It is not safe for concurrent use.
type RunFinder interface {
	// Find returns the value of a key, which is valid until the next call; nil if the key is not there.
	Find(key []byte) ([]byte, error)
	Close() error
}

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
	i := slices.IndexFunc(f.tables, func(t *StoredTable) bool { return t.sectionOf(operator, name) >= 0 })
	if i < 0 || slices.ContainsFunc(f.index, func(e entry) bool { return e.Operator == operator && e.Name == name }) {
		return nil, nil
	}
	t := f.tables[i]
	if t.Form != rowsForm || t.format1 || finders[t.sstables] == nil {
		return nil, nil
	}
	return finders[t.sstables](StoredRuns{Directory: t.directory, Files: f.runFiles}, previous)
}

// AppendStoredKey appends the key that a RunFinder takes. encoded is the key as sections have it.
func AppendStoredKey(buf []byte, hash uint64, encoded []byte) []byte {
	return append(binary.BigEndian.AppendUint64(buf, hash), encoded...)
}
