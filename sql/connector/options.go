package connector

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/internal/nearest"
	"github.com/weirstream/weir/internal/secret"
)

// Options reads the WITH options of a table by their declarations. A value that is absent or invalid reads as the
// declared default. Mistakes are collected, and New returns them together, so a constructor needs no error handling.
//
// Only declared keys may be read. A given option that the constructor does not read is reported to the user as ignored.
// After the constructor has returned, any goroutine may read again.
type Options struct {
	*optionSet
	prefix string // of a format's options, such as "value.json."
}

// optionSet is shared by the Options of a table and those of its formats. Keys are whole.
type optionSet struct {
	owner    string // "the connector 'kafka'"
	values   map[string]string
	declared []Option
	read     map[string]bool
	prefixes []string          // that WithPrefix was called with
	ignored  map[string]string // the reasons given to Ignore
	errs     []error
	finished bool

	section  *Section        // nil for a WITH clause
	expanded map[string]bool // what its Expand has reported, by key
}

func newOptions(owner string, values map[string]string) *Options {
	return &Options{optionSet: &optionSet{owner: owner, values: values, read: map[string]bool{}, ignored: map[string]string{}}}
}

// Scope returns a view of the options whose keys begin with prefix. Its methods take keys without it.
func (o *Options) Scope(prefix string) *Options { return &Options{o.optionSet, o.prefix + prefix} }

// Key returns the key as the user writes it, for error messages.
func (o *Options) Key(key string) string { return o.prefix + key }

// Declare adds options that depend on others, as those of a format do, and validates their values.
func (o *Options) Declare(options ...Option) {
	for _, d := range options {
		key := d.Key
		d.Key = o.Key(key)
		o.declared = append(o.declared, d)
		if d.Required {
			o.Require(key)
		}
		if text, given := o.values[d.Key]; given && o.section == nil && !d.Ignored && !d.Refused && !d.onlyIfRead() {
			o.parse(d, d.Key, text)
		}
	}
}

// declaration finds that of a whole key: an exact one, or else the longest pattern.
func (o *optionSet) declaration(key string) (best Option, found bool) {
	for _, d := range o.declared {
		if d.Key == key {
			return d, true
		}
		if d.matches(key) && len(d.Key) > len(best.Key) {
			best, found = d, true
		}
	}
	return best, found
}

// use notes that the constructor has read a key, and returns its declaration.
func (o *Options) use(key string) Option {
	d, found := o.declaration(o.Key(key))
	if !found {
		o.Failf("%s reads the option '%s', which it does not declare", o.owner, o.Key(key))
	}
	if !o.finished {
		o.read[o.Key(key)] = true
	}
	return d
}

func (o *Options) parse(d Option, key, text string) any {
	v, err := d.parse(text)
	if err != nil {
		o.fail(&Finding{InvalidOption, key, d, fmt.Errorf("the option '%s' is '%s'%w", key, secret.Hide(key, text), err)})
	}
	return v
}

// Failf records a mistake in the options. Only a constructor may call it; later there is nobody to tell, and it panics.
func (o *Options) Failf(format string, args ...any) { o.fail(fmt.Errorf(format, args...)) }

func (o *optionSet) fail(err error) {
	if o.finished {
		panic(err)
	}
	if !slices.ContainsFunc(o.errs, func(e error) bool { return e.Error() == err.Error() }) {
		o.errs = append(o.errs, err)
	}
}

// Failed reports whether a mistake was recorded so far.
func (o *Options) Failed() bool { return len(o.errs) > 0 }

// Has reports whether the table gives the option.
func (o *Options) Has(key string) bool {
	o.use(key)
	_, given := o.values[o.Key(key)]
	return given
}

// Require is String for an option that must be given.
func (o *Options) Require(key string) string {
	if !o.Has(key) || o.section != nil && o.section.Values[o.Key(key)] == "" {
		o.fail(&Finding{MissingOption, o.Key(key), o.use(key), fmt.Errorf("the option '%s' is missing: %s needs it", o.Key(key), o.owner)})
	}
	return o.String(key)
}

// Peek returns the text of an option that somebody else may have declared. It does not count as reading it.
func (o *Options) Peek(key string) string { return o.values[o.Key(key)] }

func value[T any](o *Options, key string, t Type) T {
	d := o.use(key)
	if d.Type != t {
		d.Type, d.Choices = t, nil
	}
	if text, given := o.text(o.Key(key)); given {
		if v, ok := o.parse(d, o.Key(key), text).(T); ok {
			return v
		}
	}
	var fallback any
	if d.Default != "" {
		fallback, _ = d.parse(d.Default) // checked at registration
	}
	v, _ := fallback.(T)
	return v
}

// String reads a string. One of Option.Choices is spelled as it is declared.
func (o *Options) String(key string) string { return value[string](o, key, String) }

// Bool reads a boolean.
func (o *Options) Bool(key string) bool { return value[bool](o, key, Bool) }

// Int reads an integer.
func (o *Options) Int(key string) int64 { return value[int64](o, key, Int) }

// Float reads a number.
func (o *Options) Float(key string) float64 { return value[float64](o, key, Float) }

// Duration reads a duration.
func (o *Options) Duration(key string) time.Duration { return value[time.Duration](o, key, Duration) }

// Size reads a number of bytes.
func (o *Options) Size(key string) int64 { return value[int64](o, key, Size) }

// Char reads a character.
func (o *Options) Char(key string) byte { return value[byte](o, key, Char) }

// Pattern reads a regular expression, anchored at both ends; nil if there is none.
func (o *Options) Pattern(key string) *regexp.Regexp { return value[*regexp.Regexp](o, key, Pattern) }

// List reads a string and splits it at sep. Elements are trimmed, and empty ones dropped.
func (o *Options) List(key, sep string) []string { return Split(o.String(key), sep) }

// Split splits a list as Options.List does.
func Split(list, sep string) []string {
	var all []string
	for part := range strings.SplitSeq(list, sep) {
		if part = strings.TrimSpace(part); part != "" {
			all = append(all, part)
		}
	}
	return all
}

// Either returns the first of several spellings of an option that the table gives, or else the first one.
func (o *Options) Either(key string, others ...string) string {
	chosen := key
	for _, k := range slices.Backward(append([]string{key}, others...)) {
		if o.Has(k) {
			chosen = k
		}
	}
	for _, k := range others {
		if k != chosen {
			o.Ignore(k, "'"+o.Key(chosen)+"' takes precedence")
		}
	}
	return chosen
}

// WithPrefix returns the given options whose keys begin with prefix, without it. They all count as read: pass
// those without an effect to Ignore.
func (o *Options) WithPrefix(prefix string) map[string]string {
	if !o.finished {
		o.prefixes = append(o.prefixes, o.Key(prefix))
	}
	out := map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(o.values)) {
		if rest, ok := strings.CutPrefix(key, o.Key(prefix)); ok {
			out[rest], _ = o.text(key) // a Section has reported a value that it cannot expand
		}
	}
	return out
}

// finish returns all mistakes, those of unknown keys last.
func (o *Options) finish() error {
	for _, key := range slices.Sorted(maps.Keys(o.values)) {
		if d, found := o.declaration(key); !found || d.onlyIfRead() && !o.read[key] {
			o.Failf("%s has no option '%s'%s", o.owner, key, o.suggest(key))
		} else if d.Refused {
			o.Failf("%s does not support the option '%s': %s", o.owner, key, d.Description)
		}
	}
	o.finished = true
	return errors.Join(o.errs...)
}

// suggest names the option that may be meant; if none is like key, all of them.
func (o *Options) suggest(key string) string {
	known := maps.Clone(o.read)
	for _, d := range o.declared {
		if !d.onlyIfRead() && !d.Refused {
			known[d.Key] = true
		}
	}
	delete(known, key)
	all := slices.Sorted(maps.Keys(known))
	if best := nearest.Of(key, all, len(key)/2); best != "" {
		return "; did you mean '" + best + "'?"
	}
	return "; it has " + strings.Join(all, ", ")
}
