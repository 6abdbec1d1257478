package connector

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// Reasons that several connectors give for ignoring an option.
const (
	// ForJVM is for options that only tune or locate Java code.
	ForJVM = "it configures Java code, which Weir does not run"
	// NoEquivalent is the reason where a declaration gives none.
	NoEquivalent = "Weir has no equivalent"

	notRead = "it does not apply to this table"
)

// Ignored declares options that are accepted and have no effect. Prefer IgnoredBecause, which tells the user why.
func Ignored(keys ...string) []Option { return IgnoredBecause("", keys...) }

// IgnoredBecause declares options that are accepted and have no effect. A job that uses one gets a warning with the reason,
// a clause in lower case. An option that would change the results must be implemented or refused instead.
func IgnoredBecause(reason string, keys ...string) []Option {
	all := make([]Option, len(keys))
	for i, key := range keys {
		all[i] = Option{Key: key, Ignored: true, Description: reason}
	}
	return all
}

// RefusedBecause declares options that other systems have, and that would change the results if they were ignored. The reason is a
// clause in lower case, and says what to do instead.
func RefusedBecause(reason string, keys ...string) []Option {
	all := make([]Option, len(keys))
	for i, key := range keys {
		all[i] = Option{Key: key, Refused: true, Description: reason}
	}
	return all
}

// Ignore warns that an option has no effect, if the table gives it. It is for constructors that decide this from the
// value, or for keys that a declaration with a * accepts.
func (o *Options) Ignore(key, reason string) {
	if _, given := o.values[o.Key(key)]; given && !o.finished {
		o.ignored[o.Key(key)] = reason
	}
}

// report passes on the given options that have no effect, grouped by reason: those declared as ignored, those passed to
// Ignore, and those that the constructor has not read.
func (o *optionSet) report(to func(keys []string, reason string)) {
	groups := map[string][]string{}
	for _, key := range slices.Sorted(maps.Keys(o.values)) {
		reason := o.ignored[key]
		switch d, _ := o.declaration(key); {
		case reason != "":
		case d.Ignored:
			reason = cmp.Or(d.Description, NoEquivalent)
		case d.Refused, o.wasRead(key), len(d.Choices) == 1: // the only choice needs no reading
			continue
		case strings.HasSuffix(d.Key, "*"):
			reason = NoEquivalent
		default:
			reason = notRead
		}
		groups[reason] = append(groups[reason], key)
	}
	for _, reason := range slices.Sorted(maps.Keys(groups)) {
		to(groups[reason], reason)
	}
}

func (o *optionSet) wasRead(key string) bool {
	return o.read[key] || slices.ContainsFunc(o.prefixes, func(p string) bool { return strings.HasPrefix(key, p) })
}
