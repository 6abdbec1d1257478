package pipeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/pipeline/target"
	"github.com/weirstream/weir/internal/plugins"
	"github.com/weirstream/weir/sql/connector"
)

// connectorSpec declares a type of source or sink.
type connectorSpec struct {
	// name is the value of the key type, and title the default of the key name.
	name, title string
	description string // Markdown for the reference
	options     []connector.Option
	kind        target.Kind // of a sink
	// read sets the definition's source or sink. It also runs when keys are invalid, and sees their defaults then.
	read func(*definition, *keys)
	rank int // the order of registration
}

var (
	sources = plugins.Set[connectorSpec]{Kind: "pipeline sources"}
	sinks   = plugins.Set[connectorSpec]{Kind: "pipeline sinks"}
)

func init() {
	for _, s := range []connectorSpec{postgresSpec, mysqlSpec, mongoDBSpec} {
		register(&sources, s)
	}
	for _, s := range []connectorSpec{icebergSpec, kafkaSpec, jdbcSpec, clickHouseSpec, elasticsearchSpec, valuesSpec} {
		register(&sinks, s)
	}
}

func register(set *plugins.Set[connectorSpec], s connectorSpec) { set.Add(s.name, s.checked(set)) }

// checked returns the declaration as a set stores it. It panics if that contradicts itself.
func (s connectorSpec) checked(set *plugins.Set[connectorSpec]) connectorSpec {
	s.rank = len(set.Names())
	s.options = append([]connector.Option{{Key: "name", Default: s.title, Description: "The name of its operator."}}, s.options...)
	connector.MustDeclare("pipeline connector", s.name, slices.Concat([]connector.Option{typeOption}, s.options, sinkOptions))
	return s
}

var typeOption = connector.Option{Key: "type", Required: true, Description: "One of the types below."}

// typeAmong finds the type of a source or sink, and declares its keys. advice says what to use instead of some types that are missing.
func (k *keys) typeAmong(set *plugins.Set[connectorSpec], advice map[string]string) (connectorSpec, bool) {
	k.declare([]connector.Option{typeOption})
	name := k.String("type")
	spec, found, err := set.Get(name)
	switch {
	case err != nil:
		k.failf("type", "%v", err)
	case found:
		k.declare(spec.options)
		return spec, true
	case name != "":
		var names []string
		for _, s := range inOrder(set) {
			names = append(names, s.name)
		}
		available := "there are " + strings.Join(names[:len(names)-1], ", ") + " and " + names[len(names)-1]
		k.failf("type", "the type '%s' is not supported: %s", name, cmp.Or(advice[name], available))
	}
	k.untyped = true
	return spec, false
}

func inOrder(set *plugins.Set[connectorSpec]) []connectorSpec {
	return slices.SortedStableFunc(slices.Values(set.All()), func(a, b connectorSpec) int { return a.rank - b.rank })
}

// Reference returns a Markdown page, without a title, of the keys of a pipeline file, with the sources and sinks that this binary has
// registered.
func Reference() string {
	var page strings.Builder
	section := func(title, description string, options []connector.Option) {
		fmt.Fprintf(&page, "\n%s\n\n%s\n%s", title, description, connector.OptionTables(options))
	}
	section("## source", "Every source has this key.", []connector.Option{typeOption})
	for _, s := range inOrder(&sources) {
		section("### "+s.name, s.description, s.options)
	}
	section("## sink", "Every sink has these keys.", append([]connector.Option{typeOption}, sinkOptions...))
	for _, s := range inOrder(&sinks) {
		section("### "+s.name, fmt.Sprintf("%s Its targets are %ss.", s.description, s.kind), s.options)
	}
	section("## route", "A list of rules with these keys.", routeOptions)
	section("## transform", "A list of rules with these keys.", transformOptions)
	section("## pipeline", "Other keys are ignored with a warning, unless they are like one of these.", pipelineOptions)
	return page.String()[1:]
}
