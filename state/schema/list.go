package schema

import (
	"encoding/binary"
)

// IsList reports whether l is that of a readable list state.
func (l *Layout) IsList() bool { return l.Readable() && l.form == "list state" }

// CutKey takes a key off the front of buf. l must be a list.
func (l *Layout) CutKey(buf []byte) (key, rest []byte, err error) {
	return l.entry.fields[0].typ.cut(buf)
}

// CutElement takes an element off the front of buf. l must be a list. flags is the first byte of the section.
func (l *Layout) CutElement(flags byte, buf []byte) (element, rest []byte, err error) {
	entry := l.entry
	if flags&stampedFlag != 0 {
		entry = l.stamped
	}
	return entry.fields[1].typ.elem.cut(buf)
}

// Alive returns the value, list or map of one key without what was last updated before cutoff, or nil if nothing is left. The state must
// have a time to live. A value that cannot be parsed here is returned as it is.
func (l *Layout) Alive(value []byte, cutoff int64) []byte {
	if l.stamped == nil {
		return value
	}
	expired := func(v []byte) bool { return int64(binary.LittleEndian.Uint64(v)) < cutoff }
	t := l.stamped.fields[1].typ
	if t.kind != listKind {
		if t.check(value) == nil && expired(value) {
			return nil
		}
		return value
	}
	n, kept := uint64(0), make([]byte, 0, len(value))
	rest, err := t.eachElement(value, func(v []byte) error {
		if !expired(v) {
			n, kept = n+1, append(kept, v...)
		}
		return nil
	})
	switch {
	case err != nil || len(rest) > 0:
		return value
	case n == 0:
		return nil
	}
	return append(binary.AppendUvarint(nil, n), kept...)
}

// ListEnd is how the JSON of an entry of a list state ends.
const ListEnd = "]}"

// ContinueJSON appends the elements of an entry of a list state, each behind a comma, and ListEnd.
func (e Entry) ContinueJSON(out []byte) ([]byte, error) {
	t, value := e.field("value")
	_, err := t.eachElement(value, func(v []byte) (err error) {
		out, err = t.elem.appendJSON(append(out, ','), v)
		return err
	})
	return append(out, ListEnd...), err
}
