package actors

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/weirstream/weir/jobgraph"
)

// scalingParam is the entry of Code.Params that holds jobgraph.Scaling as JSON, because the fields of Code are frozen. A job's
// own parameter cannot have this name, and code that does not know it refuses it as an unknown parameter.
const scalingParam = "=operator-parallelism"

func isScaling(p Param) bool { return p.Name == scalingParam }

// modesParam is the entry of Code.Params that holds the execution modes of a Go job, for the same reason.
const modesParam = "=runtime-mode"

func isModes(p Param) bool { return p.Name == modesParam }

// Arguments are the job's own parameters.
func (c Code) Arguments() []Param {
	return slices.DeleteFunc(slices.Clone(c.Params), func(p Param) bool { return isScaling(p) || isModes(p) })
}

// Modes returns what was given to WithModes.
func (c Code) Modes() string {
	if i := slices.IndexFunc(c.Params, isModes); i >= 0 {
		return c.Params[i].Value
	}
	return ""
}

// WithModes is c with execution modes, which the process that builds the job applies; "" for the defaults.
func (c Code) WithModes(modes string) Code {
	if c.Params = slices.DeleteFunc(slices.Clone(c.Params), isModes); modes != "" {
		c.Params = append(c.Params, Param{modesParam, modes})
	}
	return c
}

// Options say how the job's graph is chained.
func (c Code) Options() (jobgraph.Options, error) {
	o := jobgraph.Options{Parallelism: c.Parallelism, Override: c.Override, NoChaining: c.NoChaining}
	if i := slices.IndexFunc(c.Params, isScaling); i >= 0 {
		if err := json.Unmarshal([]byte(c.Params[i].Value), &o.Scaling); err != nil {
			return o, fmt.Errorf("job %s: the parallelism of its operators: %w", c.Job, err)
		}
	}
	return o, nil
}

// With is c with the parallelism of o.
func (c Code) With(o jobgraph.Options) Code {
	c.Parallelism, c.Override, c.Params = max(1, o.Parallelism), o.Override, slices.DeleteFunc(slices.Clone(c.Params), isScaling)
	if !o.Scaling.IsZero() {
		text, _ := json.Marshal(o.Scaling) // strings and integers cannot fail
		c.Params = append(c.Params, Param{scalingParam, string(text)})
	}
	return c
}

// Rescaled is g with the parallelism of c, for a process that has its job's graph already. A Code without a parallelism leaves g as it is.
func (c Code) Rescaled(g *jobgraph.JobGraph) (*jobgraph.JobGraph, error) {
	if c.Parallelism == 0 {
		return g, nil
	}
	o, err := c.Options()
	if err != nil {
		return nil, err
	}
	o.NoChaining = g.Options().NoChaining
	return g.With(o)
}

// WithParams is c with some parameters replaced or added.
func (c Code) WithParams(params []Param) Code {
	replaced := func(old Param) bool {
		return slices.ContainsFunc(params, func(p Param) bool { return p.Name == old.Name })
	}
	c.Params = append(slices.DeleteFunc(slices.Clone(c.Params), replaced), params...)
	return c
}
