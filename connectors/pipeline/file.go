package pipeline

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/weirstream/weir/internal/nearest"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/internal/secretref"
)

// setting is the value of a key. That of a list has its elements, separated by commas.
type setting struct {
	value  string
	line   int
	nested bool // it is a mapping, or a list of something else than scalars
}

// section is a mapping of a file: the source, the sink, the pipeline, or a rule.
type section struct {
	name     string
	line     int
	settings map[string]setting
}

// file has the sections of a pipeline file.
type file struct {
	source, sink, pipeline section
	routes, transforms     []section
}

// mistake is an error at a line.
type mistake struct {
	line    int
	text    string
	ignored bool // it is no error, but a warning, as for a key without effect
}

// mistakes collects the errors of a file, so that one run reports them all.
type mistakes []mistake

func (m *mistakes) add(line int, format string, args ...any) {
	*m = append(*m, mistake{line: line, text: fmt.Sprintf(format, args...)})
}

func (m mistakes) lines(name string, ignored bool) (all []string) {
	for _, one := range slices.SortedStableFunc(slices.Values(m), func(a, b mistake) int { return a.line - b.line }) {
		if one.ignored == ignored {
			all = append(all, fmt.Sprintf("%s, line %d: %s", name, max(1, one.line), one.text))
		}
	}
	return all
}

func (m mistakes) err(name string) error {
	if all := m.lines(name, false); all != nil {
		return errors.New(strings.Join(all, "\n"))
	}
	return nil
}

func resolved(n *yaml.Node) *yaml.Node { return cmp.Or(n.Alias, n) }

// eachKey visits the keys of a mapping.
func (m *mistakes) eachKey(name string, n *yaml.Node, visit func(key string, line int, value *yaml.Node)) {
	if n.Kind != yaml.MappingNode && n.ShortTag() != "!!null" {
		m.add(n.Line, "%s must be a mapping of keys to values", name)
		return
	}
	seen := map[string]int{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key := n.Content[i]
		if first, twice := seen[key.Value]; twice {
			m.add(key.Line, "%s has the key '%s' twice; the first is in line %d", name, key.Value, first)
			continue
		}
		seen[key.Value] = key.Line
		visit(key.Value, key.Line, resolved(n.Content[i+1]))
	}
}

func (m *mistakes) section(name string, line int, n *yaml.Node) section {
	s := section{name: name, line: line, settings: map[string]setting{}}
	m.eachKey(name, n, func(key string, line int, value *yaml.Node) {
		v := setting{line: line, nested: value.Kind == yaml.MappingNode}
		if value.ShortTag() != "!!null" {
			v.value = value.Value
		}
		if value.Kind == yaml.SequenceNode {
			var elements []string
			for _, e := range value.Content {
				elements, v.nested = append(elements, resolved(e).Value), v.nested || resolved(e).Kind != yaml.ScalarNode
			}
			v.value = strings.Join(elements, ",")
		}
		secret.Learn(key, v.value)
		s.settings[key] = v
	})
	return s
}

func parseFile(name, text string) (f file, err error) {
	var document, second yaml.Node
	decoder := yaml.NewDecoder(strings.NewReader(text))
	if err := decoder.Decode(&document); err != nil || len(document.Content) == 0 {
		if err != nil && strings.Contains(err.Error(), "unknown anchor") { // it quotes the value, which may be a password
			err = errors.New("a value begins with *, and is no alias of an anchor; quote it")
		}
		return f, fmt.Errorf("%s is no pipeline file, which has the sections source and sink: %w", name, cmp.Or(err, errors.New("it is empty")))
	}
	var m mistakes
	if decoder.Decode(&second) == nil && len(second.Content) > 0 && second.Content[0].ShortTag() != "!!null" {
		m.add(second.Line, "a file has one pipeline, and a second document begins here")
	}
	f.source.name, f.sink.name, f.pipeline.name = "source", "sink", "pipeline"
	sections := map[string]*section{"source": &f.source, "sink": &f.sink, "pipeline": &f.pipeline}
	lists := map[string]*[]section{"route": &f.routes, "transform": &f.transforms}
	m.eachKey("the file", document.Content[0], func(key string, line int, value *yaml.Node) {
		switch {
		case sections[key] != nil:
			*sections[key] = m.section(key, line, value)
		case lists[key] != nil && value.Kind != yaml.SequenceNode && value.ShortTag() != "!!null":
			m.add(line, "%s must be a list of rules, each of which begins with '- '", key)
		case lists[key] != nil:
			for _, rule := range value.Content {
				*lists[key] = append(*lists[key], m.section(key, rule.Line, resolved(rule)))
			}
		default:
			m.add(line, "there is no section '%s'%s", key, nearest.Hint(key, []string{"source", "sink", "route", "transform", "pipeline"}, ""))
		}
	})
	return f, m.err(name)
}

// values returns the settings of a section without their lines.
func (s section) values() map[string]string {
	all := map[string]string{}
	for key, v := range s.settings {
		all[key] = v.value
	}
	return all
}

func valuesOf(rules []section) (all []map[string]string) {
	for _, r := range rules {
		all = append(all, r.values())
	}
	return all
}

// keys reads the settings of a section. finish refuses or reports those that were not read (I1).
type keys struct {
	section
	mistakes *mistakes
	expand   func(key, value string) (string, error) // replaces references to secrets
	known    []string
	ignored  []refusal
}

func (k *keys) failf(key, format string, args ...any) {
	k.mistakes.add(cmp.Or(k.settings[key].line, k.line), "%s: %s", k.name, fmt.Sprintf(format, args...))
}

// text returns the value of a key, or fallback if the section lacks it.
func (k *keys) text(key, fallback string) string {
	k.known = append(k.known, key)
	s, given := k.settings[key]
	if s.nested {
		k.failf(key, "'%s' takes a single value; quote it if it begins with a bracket", key)
	}
	if !given || s.nested {
		return fallback
	}
	value, err := k.expand(key, s.value)
	if err != nil {
		k.failf(key, "%v", err)
	}
	return value
}

func (k *keys) required(key string) string {
	value := k.text(key, "")
	if s := k.settings[key]; s.value == "" && !s.nested {
		k.failf(key, "the key '%s' is missing or empty", key)
	}
	return value
}

// choice returns one of choices, whatever its case in the file. The first is the default. advice may be "".
func (k *keys) choice(key, advice string, choices ...string) string {
	value := k.text(key, choices[0])
	at := slices.IndexFunc(choices, func(c string) bool { return strings.EqualFold(c, value) })
	if at < 0 {
		takes := strings.TrimSuffix(strings.Join(choices, ", ")+": "+advice, ": ")
		k.failf(key, "'%s' is '%s', and takes %s", key, secret.Hide(key, value), takes)
	}
	return choices[max(0, at)]
}

func (k *keys) flag(key string) bool { return k.choice(key, "", "false", "true") == "true" }

// withPrefix returns the values of the keys that begin with prefix, by the rest of their names.
func (k *keys) withPrefix(prefix string) map[string]string {
	all := map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(k.settings)) {
		if rest, ok := strings.CutPrefix(key, prefix); ok {
			all[rest] = k.text(key, "")
		}
	}
	return all
}

var quotedKey = regexp.MustCompile(`'([\w.-]+)'`)

// report adds the errors of one of SQL's connectors, each at the first key that it names. keyOf returns the key for an option.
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

// refusal says why Weir does not honour some keys of Flink CDC. A final * stands for any text.
type refusal struct {
	keys   []string
	reason string
}

// closest returns the reason of the longest pattern that matches a key, and the length of that pattern, or 0.
func closest(key string, all []refusal) (reason string, length int) {
	for _, r := range all {
		for _, pattern := range r.keys {
			prefix, wild := strings.CutSuffix(pattern, "*")
			if (key == pattern || wild && strings.HasPrefix(key, prefix)) && len(pattern) > length {
				reason, length = r.reason, len(pattern)
			}
		}
	}
	return reason, length
}

// ignore makes finish accept the keys that match patterns, and report them as ignored. It is for keys that cannot change results. A final
// * stands for any text. Of the patterns here and in refusals, the longest decides.
func (k *keys) ignore(reason string, patterns ...string) {
	k.ignored = append(k.ignored, refusal{patterns, reason})
}

// ignoreNow reports a key as ignored, if the section has it. It is for a key that has no effect with the value that it has.
func (k *keys) ignoreNow(key, reason string) {
	k.known = append(k.known, key)
	if _, given := k.settings[key]; given {
		k.warnf(key, "the key '%s' is ignored: %s", key, reason)
	}
}

func (k *keys) warnf(key, format string, args ...any) {
	k.failf(key, format, args...)
	(*k.mistakes)[len(*k.mistakes)-1].ignored = true
}

func (k *keys) finish(refusals ...refusal) {
	known := slices.Clone(k.known)
	for _, key := range slices.Sorted(maps.Keys(k.settings)) {
		whyRefused, refused := closest(key, refusals)
		whyIgnored, ignored := closest(key, k.ignored)
		switch {
		case slices.Contains(known, key):
		case ignored > refused:
			k.ignoreNow(key, whyIgnored)
		case refused > 0:
			k.failf(key, "the key '%s' is not supported: %s", key, whyRefused)
		default:
			k.failf(key, "there is no key '%s'%s", key, nearest.Hint(key, known, ""))
		}
	}
}

// Ignored returns a message for each key of the file that has no effect in Weir, or probably not the intended one, with its line and
// the reason.
func (p *Pipeline) Ignored() []string {
	d, _ := p.define(func(string) (string, error) { return secretref.Placeholder, nil }) // Parse has returned its errors
	return d.findings.lines(p.fileName, true)
}
