package connector

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// Section is a set of options outside of a WITH clause, such as a section of a pipeline file. It is read with the same
// declarations as a table's options. Mistakes are returned as findings, so that the caller can write its own messages,
// and add their positions in the file. Unlike in a table, an empty value counts as missing, and a value is validated
// only if it may have an effect.
type Section struct {
	// Owner is a phrase such as "the sink 'kafka'".
	Owner  string
	Values map[string]string
	// Expand, if not nil, converts a value before its first use, for example to resolve references to secrets. It is
	// called at most once for each key. If it reports false, the option has its default value.
	Expand func(key, text string) (value string, ok bool)
}

// FindingKind says what is wrong with an option.
type FindingKind uint8

// The kinds of findings. Only IgnoredOption is no mistake.
const (
	OtherMistake FindingKind = iota // of Options.Failf; it has no Key
	MissingOption
	InvalidOption
	UnknownOption
	RefusedOption
	IgnoredOption
)

// Finding is a mistake in the options of a Section, or an option without effect.
type Finding struct {
	Kind FindingKind
	// Key is as the user writes it, and Option is its declaration, if it has one.
	Key    string
	Option Option
	// Err is the message that a table would get. For a refused or ignored option, it is only the reason.
	Err error
}

func (f *Finding) Error() string { return f.Err.Error() }
func (f *Finding) Unwrap() error { return f.Err }

// Read calls read, which declares options with Options.Declare and reads them. It then examines the keys that read has
// not used. It returns the missing and invalid options and other failures first, and then the unknown, refused and
// ignored options in the order of their keys.
func (s Section) Read(read func(*Options)) (all []Finding) {
	o := newOptions(s.Owner, maps.Clone(s.Values))
	o.section, o.expanded = &s, map[string]bool{}
	read(o)
	for _, key := range slices.Sorted(maps.Keys(s.Values)) {
		d, declared := o.declaration(key)
		note := func(kind FindingKind, reason string) { all = append(all, Finding{kind, key, d, errors.New(reason)}) }
		switch {
		case o.ignored[key] != "":
			note(IgnoredOption, o.ignored[key])
		case d.Ignored:
			note(IgnoredOption, cmp.Or(d.Description, NoEquivalent))
		case d.Refused:
			note(RefusedOption, d.Description)
		case declared && o.wasRead(key):
		case !declared || d.onlyIfRead():
			note(UnknownOption, fmt.Sprintf("%s has no option '%s'", s.Owner, key))
		default:
			if text, ok := o.text(key); ok && o.parse(d, key, text) != nil && len(d.Choices) != 1 { // the only choice needs no reading
				note(IgnoredOption, "it does not apply with the other options")
			}
		}
	}
	o.finished = true
	var mistakes []Finding
	for _, err := range o.errs {
		f, ok := errors.AsType[*Finding](err)
		if !ok {
			f = &Finding{Err: err}
		}
		mistakes = append(mistakes, *f)
	}
	return append(mistakes, all...)
}

// text returns the value of an option by its full key, including any prefix. In a Section, it expands the value at its
// first use.
func (o *optionSet) text(key string) (text string, given bool) {
	text, given = o.values[key]
	if !given || o.section == nil || o.section.Expand == nil {
		return text, given
	}
	usable, known := o.expanded[key]
	if !known && !o.finished {
		text, usable = o.section.Expand(key, text)
		o.values[key], o.expanded[key] = text, usable
	}
	return text, usable
}

// MustDeclare checks the options of a plugin when a registry outside of this package adds it, and masks their secrets from then on. It
// panics on a declaration that contradicts itself. kind is a noun such as "pipeline sink".
func MustDeclare(kind, name string, options []Option) { mustDeclare(kind, name, true, options) }

// OptionTables returns declarations as the Markdown tables that Reference has.
func OptionTables(options []Option) string {
	var p page
	p.options("", options)
	return p.String()
}
