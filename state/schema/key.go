package schema

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"github.com/weirstream/weir/flow"
)

// Hash is the hash of the entry's key, as codec.Key computes it. It returns false for entries without a key.
func (e Entry) Hash() (hash uint64, ok bool) {
	t, key := e.field("key")
	switch {
	case t == nil:
		return 0, false
	case t.kind == stringKind:
		return flow.HashBytes(payload(key)), true
	case t.kind == boolKind || t.isInteger():
		return flow.HashUint64(t.word(key)), true
	}
	return flow.HashBytes(key), true
}

// KeyFilter finds the entries of one key.
type KeyFilter struct {
	json   []byte
	hash   uint64
	hashed bool
}

// KeyFilter parses a key as people type it: a text or an integer as it is, any other key as AppendJSON writes it.
func (l *Layout) KeyFilter(key string) (*KeyFilter, error) {
	if !l.Readable() {
		return nil, ErrOpaque
	}
	i := l.entry.fieldIndex("key")
	if i < 0 {
		return nil, errors.New("its entries are stored without their keys: ask for all of them")
	}
	var f KeyFilter
	var err error
	t := l.entry.fields[i].typ
	switch t.kind {
	case stringKind:
		f.hash, f.hashed = flow.HashString(key), true
		f.json, err = json.Marshal(key)
	case intKind:
		var n int64
		n, err = strconv.ParseInt(key, 10, 64)
		f = KeyFilter{strconv.AppendInt(nil, n, 10), flow.HashUint64(uint64(n)), true}
	case uintKind:
		var n uint64
		n, err = strconv.ParseUint(key, 10, 64)
		f = KeyFilter{strconv.AppendUint(nil, n, 10), flow.HashUint64(n), true}
	default:
		f.json, err = json.Marshal(json.RawMessage(key)) // without spaces
	}
	if err != nil {
		return nil, fmt.Errorf("cannot parse %.80q as a key of type %s: write it as it appears in the entries", key, t.name)
	}
	return &f, nil
}

// MayBeIn reports whether the key may be in a key group, of groups in all.
func (f *KeyFilter) MayBeIn(group, groups int) bool {
	return !f.hashed || flow.KeyGroup(f.hash, groups) == group
}

// Matches reports whether e has the key.
func (f *KeyFilter) Matches(e Entry) bool {
	t, key := e.field("key")
	if t == nil {
		return false
	}
	text, err := t.appendJSON(nil, key)
	return err == nil && bytes.Equal(text, f.json)
}
