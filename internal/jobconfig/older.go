package jobconfig

import (
	"maps"
	"slices"
	"strings"
)

// AllKeys are the current key and the older ones, in the order of precedence (I1).
func (s Setting) AllKeys() []string { return append([]string{s.Key}, s.Older...) }

// Value returns the value of a current key, or else that of an older one (I1).
func Value(settings map[string]string, key string) string {
	for _, k := range Lookup(key).AllKeys() {
		if settings[k] != "" {
			return settings[k]
		}
	}
	return ""
}

// ClientKey returns the current key for one of Setting.ClientKeys, and any other key unchanged.
func ClientKey(key string) string {
	for _, s := range table {
		if slices.Contains(s.ClientKeys, key) {
			return s.Key
		}
	}
	return key
}

// Normalize returns a copy of a job's settings in the form that nodes read: the scope Job has its current keys, and a state
// backend one of its Backend.Names. An older key stays if it is overridden (I1) or names an unknown backend, so that the caller
// reports it.
func Normalize(settings map[string]string) map[string]string {
	out := maps.Clone(settings)
	for _, s := range table {
		for _, old := range s.Older {
			value := strings.ToLower(out[old])
			if _, known := BackendOf(value); s.In(Job) && value != "" && out[s.Key] == "" && (s.Key != StateBackend || known) {
				out[s.Key] = value
				delete(out, old)
			}
		}
	}
	if b, known := BackendOf(out[StateBackend]); known && !slices.Contains(b.Names, strings.ToLower(out[StateBackend])) {
		out[StateBackend] = b.NameFor(out[StateBackend])
	}
	return out
}

// Backend is a state backend of Weir, with the backends of Flink that it replaces.
type Backend struct {
	// Names are accepted everywhere. The first is Weir's.
	Names []string
	// retired are names that Flink 2 no longer has, and classes are parts of the names of Java factories.
	retired, classes []string
}

// Backends are all state backends, the default first.
var Backends = []Backend{
	{[]string{"heap", "hashmap"}, []string{"filesystem", "jobmanager", "memory"}, []string{"org.apache.flink.runtime.state."}},
	{[]string{"pebble", "rocksdb", ForSt}, nil, []string{"rocksdbstatebackend", "forststatebackend"}},
	{[]string{"runs"}, nil, nil},
}

// ForSt is the name of pebble that also turns on incremental checkpoints by default. Only these let its state outgrow the disk.
const ForSt = "forst"

// NameFor is the one of b.Names that means the same as a name that BackendOf has found b by.
func (b Backend) NameFor(given string) string {
	if given = strings.ToLower(given); given == ForSt || strings.Contains(given, "forststatebackend") {
		return ForSt
	}
	return b.Names[0]
}

// BackendOf finds a backend by any of Weir's or Flink's names, in any case.
func BackendOf(name string) (Backend, bool) {
	name = strings.ToLower(name)
	for _, b := range slices.Backward(Backends) { // a class on disk may be in the package of those on the heap
		isClass := slices.ContainsFunc(b.classes, func(part string) bool { return strings.Contains(name, part) })
		if isClass || slices.Contains(b.Names, name) || slices.Contains(b.retired, name) {
			return b, true
		}
	}
	return Backend{}, false
}
