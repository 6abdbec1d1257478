package catalog

import (
	"maps"
	"slices"
	"strings"
	"sync"
)

// Parsed finds materialized tables among the objects of a Store, and parses each definition once. Any goroutine may use it.
// The objects and the entries are shared, and must not be modified.
type Parsed struct {
	Objects map[string]string
	keys    map[string][]string      // by full name; several only if names contain dots
	entries map[string]func() *Entry // by key
}

// NewParsed keeps the unchanged entries of previous, which may be nil.
func NewParsed(objects map[string]string, previous *Parsed) *Parsed {
	if previous != nil && maps.Equal(objects, previous.Objects) {
		return previous
	}
	p := &Parsed{Objects: objects, keys: map[string][]string{}, entries: map[string]func() *Entry{}}
	for key, text := range objects {
		name, isTable := strings.CutPrefix(strings.ReplaceAll(key, "\x00", "."), ofTable+".")
		if !isTable || text == "" {
			continue
		}
		p.keys[name] = append(p.keys[name], key)
		if previous != nil && previous.Objects[key] == text {
			p.entries[key] = previous.entries[key]
		} else {
			p.entries[key] = sync.OnceValue(func() *Entry { return readMaterialized(key, text) })
		}
	}
	return p
}

// Find returns the materialized table with the name catalog.database.table, if it passes the given test, and otherwise nil.
func (p *Parsed) Find(name string, is func(*Materialized) bool) *Entry {
	for _, key := range p.keys[name] {
		if e := p.entries[key](); e != nil && is(e.Materialized) {
			return e
		}
	}
	return nil
}

// Inputs returns the materialized tables that the query of e reads.
func (p *Parsed) Inputs(e *Entry) (inputs []*Entry) {
	for _, key := range slices.Sorted(maps.Keys(inputKeys(p.Objects, e))) {
		if entry := p.entries[key]; entry != nil && entry() != nil {
			inputs = append(inputs, entry())
		}
	}
	return inputs
}
