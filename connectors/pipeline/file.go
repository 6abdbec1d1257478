package pipeline

import (
	"cmp"
	"errors"
	"fmt"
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

// Ignored returns a message for each key of the file that has no effect in Weir, or probably not the intended one, with its line and
// the reason.
func (p *Pipeline) Ignored() []string {
	d, _ := p.define(func(string) (string, error) { return secretref.Placeholder, nil }) // Parse has returned its errors
	return d.findings.lines(p.fileName, true)
}
