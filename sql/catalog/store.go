package catalog

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
)

// Store keeps the permanent objects of all sessions as texts, by a key that the Session makes. NUL separates the parts of a key.
type Store interface {
	// Load returns the entry of a key, and all whose keys extend it by further parts; all entries for "". It may return others too,
	// as a cluster of an earlier release does. The map is the caller's. under may begin with materializedPrefix.
	Load(under string) (map[string]string, error)
	// Put replaces the text of key, which must still be old; an empty text stands for none. It returns ErrChanged if somebody
	// else was faster.
	Put(key, old, text string) error
}

// materializedPrefix asks Load for only the materialized tables under a key. A cluster of release 0.5 returns nothing for it.
const materializedPrefix = "materialized-"

// ErrChanged says that another session has changed an object in between.
var ErrChanged = errors.New("another session has just changed it; try again")

// Memory is a Store that lasts as long as the process.
type Memory struct {
	mu      sync.Mutex // guards entries and keys
	entries map[string]string
	keys    []string // of entries, sorted
}

// NewMemory makes an empty Memory.
func NewMemory() *Memory { return memoryOf(map[string]string{}) }

// memoryOf keeps the map.
func memoryOf(entries map[string]string) *Memory {
	return &Memory{entries: entries, keys: slices.Sorted(maps.Keys(entries))}
}

// Load implements Store.
func (m *Memory) Load(under string) (map[string]string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	found := map[string]string{}
	under, onlyMaterialized := strings.CutPrefix(under, materializedPrefix)
	if why := m.entries[RefusedPrefix+under]; why != "" { // in the copy of a cluster's catalog
		found[RefusedPrefix+under] = why
	}
	first, _ := slices.BinarySearch(m.keys, under)
	for _, key := range m.keys[first:] {
		if under != "" && key != under && !strings.HasPrefix(key, under+"\x00") {
			break
		}
		if !onlyMaterialized || strings.Contains(m.entries[key], quoteText(materializedConnector)) {
			found[key] = m.entries[key]
		}
	}
	return found, nil
}

// Put implements Store.
func (m *Memory) Put(key, old, text string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	i, exists := slices.BinarySearch(m.keys, key)
	switch {
	case m.entries[key] != old:
		return ErrChanged
	case text == "" && exists:
		delete(m.entries, key)
		m.keys = slices.Delete(m.keys, i, i+1)
	case text == "":
	case exists:
		m.entries[key] = text
	default:
		m.entries[key], m.keys = text, slices.Insert(m.keys, i, key)
	}
	return nil
}
