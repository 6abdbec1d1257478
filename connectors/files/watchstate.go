package files

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
)

// watchVersion begins the state of an enumerator that watches. Up to readVersion, that has whole names and no missing files.
const watchVersion = 3

// Snapshot keeps whether the one look was taken, or the files that were taken.
func (e *enumerator) Snapshot() ([]byte, error) {
	if e.done {
		return []byte{readVersion, 1}, nil
	}
	if e.snapshot != nil {
		return e.snapshot, nil
	}
	a := &e.missing
	b := []byte{watchVersion, 0}
	for _, n := range []int64{e.turns, a.now, int64(a.largest), int64(len(e.taken)), int64(len(a.files))} {
		b = binary.AppendUvarint(b, uint64(n))
	}
	var list fileList
	for _, name := range sortedNames(e.taken) {
		b = list.append(b, name, e.taken[name])
	}
	for _, name := range sortedNames(a.files) {
		b = list.append(b, name, a.files[name].taken)
		b = binary.AppendUvarint(b, uint64(a.now-a.files[name].since))
	}
	e.snapshot = b
	return b, nil
}

func sortedNames[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// fileList encodes the name and the time of each file as its difference from the previous file.
type fileList struct {
	name     string
	modified int64
}

func (l *fileList) append(b []byte, name string, t taken) []byte {
	shared := 0
	for shared < min(len(name), len(l.name)) && name[shared] == l.name[shared] {
		shared++
	}
	b = appendString(binary.AppendUvarint(b, uint64(shared)), name[shared:])
	b = binary.AppendVarint(b, t.size)
	for _, n := range []uint64{t.print, t.content, uint64(t.turn)} {
		b = binary.AppendUvarint(b, n)
	}
	b = binary.AppendVarint(b, t.modified-l.modified)
	*l = fileList{name, t.modified}
	return b
}

func (l *fileList) next(d *decoder) (string, taken) {
	shared := d.uvarint()
	if shared > uint64(len(l.name)) {
		d.fail()
		return "", taken{}
	}
	l.name = l.name[:shared] + d.string()
	t := taken{size: d.varint(), print: d.uvarint(), content: d.uvarint(), turn: d.int64()}
	l.modified += d.varint()
	t.modified = l.modified
	return l.name, t
}

func (e *enumerator) Restore(state []byte) error {
	d := decoder{b: state}
	version := d.versionTo(watchVersion)
	e.done, e.taken = d.bool(), map[string]taken{}
	switch {
	case e.done:
	case version == watchVersion:
		e.restoreLists(&d)
	default:
		e.restoreNames(&d, version)
	}
	if err := d.finish(); err != nil {
		return fmt.Errorf("files: the state of the split enumerator of %s: %w", e.path, err)
	}
	if e.done && e.options.watch {
		return fmt.Errorf("files: the checkpoint was taken without Watch ('source.monitor-interval' in SQL), so it does not record which "+
			"files of %s were read; start without the checkpoint, or without Watch", e.path)
	}
	return nil
}

func (e *enumerator) restoreLists(d *decoder) {
	a := &e.missing
	e.turns, a.now, a.largest = d.int64(), d.int64(), int(min(d.uvarint(), maxFiles))
	a.files, a.lastEmpty = map[string]missingFile{}, a.now
	present, missing := d.uvarint(), d.uvarint()
	var list fileList
	for ; present > 0 && d.err == nil; present-- {
		name, t := list.next(d)
		e.taken[name] = t
	}
	for ; missing > 0 && d.err == nil; missing-- {
		name, t := list.next(d)
		a.files[name] = missingFile{t, a.now - d.int64()}
	}
}

// restoreNames reads the versions 1 and 2.
func (e *enumerator) restoreNames(d *decoder, version byte) {
	if version > 1 {
		e.turns = d.int64()
	}
	for n := d.uvarint(); n > 0 && d.err == nil; n-- {
		name, t := d.string(), taken{size: wasWhole}
		if version > 1 {
			t.size, t.print, t.turn = d.varint(), d.uvarint(), d.int64()
		}
		e.taken[name] = t
	}
	e.missing.largest = len(e.taken)
}
