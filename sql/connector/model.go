package connector

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/plugins"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/plan"
)

// ProviderSpec declares a provider of models for ML_PREDICT.
type ProviderSpec struct {
	// Name is the value of the option 'provider' of CREATE MODEL.
	Name        string
	Description string
	Options     []Option
	// New checks a definition, without a request. It completes m, which has the model's path and columns.
	New func(m *plan.Model, o *Options) error
}

var providerSpecs = plugins.Set[ProviderSpec]{Kind: "providers of models"}

// RegisterProvider adds a provider of models. The rules are those of Register.
func RegisterProvider(s ProviderSpec) {
	mustDeclare("provider", s.Name, s.New != nil, s.Options)
	providerSpecs.Add(s.Name, s)
}

// NewModel makes a model of a registered provider. ignored is as Env.Ignored, and must not be nil.
func NewModel(path []string, def *ast.CreateModel, ignored func(keys []string, reason string)) (*plan.Model, error) {
	values := valuesOf(def.Options)
	name, names := values["provider"], available(append(providerSpecs.Names(), "weir")) // the session has that one
	spec, found, err := providerSpecs.Get(strings.ToLower(name))
	switch {
	case name == "":
		return nil, fmt.Errorf("it has no option 'provider'; %s", names)
	case !found:
		return nil, fmt.Errorf("there is no provider '%s'; %s", name, names)
	case err != nil:
		return nil, err
	}
	o := newOptions(fmt.Sprintf("the provider '%s'", name), values)
	o.Declare(append(slices.Clip(spec.Options), Option{Key: "provider"})...)
	o.use("provider")
	m := &plan.Model{Path: path, Inputs: def.Inputs, Outputs: def.Outputs}
	err = spec.New(m, o)
	o.report(ignored)
	if err = cmp.Or(o.finish(), err); err != nil {
		return nil, err
	}
	return m, nil
}
