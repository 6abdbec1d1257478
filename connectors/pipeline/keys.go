package pipeline

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/weirstream/weir/internal/nearest"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/sql/connector"
)

// This file reads the keys of one section of a pipeline file, such as source or sink. It uses the option parser of SQL's connectors, and
// turns the parser's findings into errors and warnings with line numbers.

// sectionReader reads the sections of one file, and collects their mistakes.
type sectionReader struct {
	mistakes *mistakes
	expand   func(key, value string) (string, error) // replaces references to secrets
}

// keys is a section that is being read.
type keys struct {
	*connector.Options
	section
	mistakes *mistakes
	declared []connector.Option
	// unknown is the reason for which an undeclared key is ignored, unless it is like a declared one. Without one, the key is a mistake.
	unknown string
	// untyped says that the section's type is not known, and so neither are its keys.
	untyped bool
}

// read calls use, and then refuses or reports the keys that it has not read (I1).
func (r sectionReader) read(s section, use func(*keys)) {
	k := &keys{section: s, mistakes: r.mistakes}
	options := connector.Section{Owner: "the " + s.name, Values: s.values(), Expand: func(key, text string) (string, bool) {
		if s.settings[key].nested {
			k.failf(key, "'%s' takes a single value; quote it if it begins with a bracket", key)
			return "", false
		}
		value, err := r.expand(key, text)
		if err != nil {
			k.failf(key, "%v", err)
		}
		return value, err == nil
	}}
	for _, f := range options.Read(func(o *connector.Options) { k.Options = o; use(k) }) {
		k.add(f)
	}
}

func (k *keys) declare(options []connector.Option) {
	k.declared = append(k.declared, options...)
	k.Declare(options...)
}

func (k *keys) add(f connector.Finding) {
	switch key := f.Key; f.Kind {
	case connector.MissingOption:
		if !k.settings[key].nested { // that has been reported
			k.failf(key, "the key '%s' is missing or empty", key)
		}
	case connector.InvalidOption:
		k.failf(key, "%s", k.invalid(f))
	case connector.RefusedOption:
		k.failf(key, "the key '%s' is not supported: %v", key, f.Err)
	case connector.IgnoredOption:
		k.warnf(key, "the key '%s' is ignored: %v", key, f.Err)
	case connector.UnknownOption:
		if hint := k.hint(f); k.unknown != "" && hint == "" {
			k.warnf(key, "the key '%s' is ignored: %s", key, k.unknown)
		} else if !k.untyped {
			k.failf(key, "there is no key '%s'%s", key, hint)
		}
	default:
		k.report(f.Err, func(option string) string { return option })
	}
}

const takesDuration = "takes a duration, such as 30s"

// invalid returns the message for an invalid value.
func (k *keys) invalid(f connector.Finding) string {
	switch d := f.Option; {
	case d.Type == connector.Bool:
		values := "false, true"
		if d.Default == "true" {
			values = "true, false"
		}
		return fmt.Sprintf("'%s' is '%s', and takes %s", f.Key, secret.Hide(f.Key, k.Peek(f.Key)), values)
	case d.Type == connector.Int && d.Max != 0:
		return fmt.Sprintf("'%s' takes an integer from %d to %d", f.Key, d.Min, d.Max)
	case d.Type == connector.Int:
		return fmt.Sprintf("'%s' takes an integer from %d", f.Key, d.Min)
	case d.Type == connector.Duration:
		return fmt.Sprintf("'%s' %s", f.Key, takesDuration)
	case d.Type == connector.Size && d.Min == 1:
		return fmt.Sprintf("'%s' takes a size above 0, such as 20mb", f.Key)
	}
	return strings.TrimPrefix(f.Err.Error(), "the option ")
}

// hint names the declared key that is like an unknown one. A conditional key that does not apply gets no other such key as a hint.
func (k *keys) hint(f connector.Finding) string {
	var known []string
	for _, d := range k.declared {
		if !d.Ignored && !d.Refused && !(d.Conditional && f.Option.Conditional) && !strings.Contains(d.Key, "*") {
			known = append(known, d.Key)
		}
	}
	return nearest.Hint(f.Key, known, "")
}

func (k *keys) failf(key, format string, args ...any) {
	k.mistakes.add(cmp.Or(k.settings[key].line, k.line), "%s: %s", k.name, fmt.Sprintf(format, args...))
}

func (k *keys) warnf(key, format string, args ...any) {
	k.failf(key, format, args...)
	(*k.mistakes)[len(*k.mistakes)-1].ignored = true
}

// filled reports whether a key has a value. An empty one counts as read.
func (k *keys) filled(key string) bool {
	return k.Has(key) && (k.settings[key].value != "" || k.settings[key].nested)
}

// unlessEmpty reads a key that has choices, and may also be empty.
func (k *keys) unlessEmpty(key string) string {
	if !k.filled(key) {
		return ""
	}
	return k.String(key)
}

// ignoreAll reports the keys that begin with a prefix as ignored.
func (k *keys) ignoreAll(prefix, reason string) {
	for key := range k.settings {
		if strings.HasPrefix(key, prefix) {
			k.Ignore(key, reason)
		}
	}
}

var quotedKey = regexp.MustCompile(`'([\w.-]+)'`)

// report adds the errors of a connector, each at the first key that it names. keyOf returns the key for an option.
func (k *keys) report(err error, keyOf func(option string) string) {
	if err == nil {
		return
	}
	for line := range strings.SplitSeq(err.Error(), "\n") {
		at := ""
		line = quotedKey.ReplaceAllStringFunc(line, func(quoted string) string {
			key := keyOf(strings.Trim(quoted, "'"))
			if _, given := k.settings[key]; given {
				at = cmp.Or(at, key)
			} else if quoted != "'catalog-type'" {
				return quoted
			}
			return "'" + key + "'"
		})
		k.failf(at, "%s", line)
	}
}

// choice declares a key whose default is the first of its choices.
func choice(key, description string, choices ...string) connector.Option {
	return connector.Option{Key: key, Choices: choices, Default: choices[0], Description: description}
}

func flagOption(key string, fallback bool, description string) connector.Option {
	return connector.Option{Key: key, Type: connector.Bool, Default: strconv.FormatBool(fallback), Description: description}
}

func advised(o connector.Option, advice string) connector.Option {
	o.Advice = advice
	return o
}

func conditional(o connector.Option) connector.Option {
	o.Conditional = true
	return o
}
