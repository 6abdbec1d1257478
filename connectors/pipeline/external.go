package pipeline

import (
	"context"
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/pipeline/internal/adapter"
	"github.com/weirstream/weir/connectors/pipeline/target"
	"github.com/weirstream/weir/stream"
)

// RegisterSink adds a type of sink. Call it in an init function; it panics on a declaration that contradicts itself. If two sinks share
// a name, a file that asks for that name gets an error which says where each was registered.
//
// Every node that runs the pipeline needs the sink, and so does the command that submits it.
func RegisterSink(s target.Spec) {
	if err := s.Check(); err != nil {
		panic(fmt.Sprintf("pipeline: the sink '%s': %v", s.Name, err))
	}
	spec := connectorSpec{name: s.Name, title: s.Name, description: s.Description, options: s.Options, kind: s.Kind}
	spec.read = func(d *definition, k *keys) {
		// As for SQL's connectors, mistakes in the keys take precedence over the constructor's own error.
		if err := d.readExternal(s, k); !k.Failed() {
			k.report(err, func(option string) string { return option })
		}
	}
	sinks.Add(s.Name, spec.checked(&sinks))
}

func (d *definition) readExternal(s target.Spec, k *keys) error {
	nothing := fmt.Errorf("the constructor of the sink '%s' returned nothing", s.Name)
	if s.Kind != target.Log {
		tables, err := s.NewTables(k.Options)
		if err == nil && tables == nil {
			return nothing
		}
		d.sink = storeSink{Sink: journal.Sink{Server: adapter.Server{Tables: tables}}, kind: "sink-" + s.Name}
		return err
	}
	log, err := s.NewLog(k.Options)
	switch {
	case err != nil:
		return err
	case log == nil:
		return nothing
	}
	d.sink, d.capture.Log = externalLog{log, s.Name}, true
	return log.Check()
}

// externalLog is a registered sink whose targets are logs.
type externalLog struct {
	changes connectors.Sink[target.Change]
	kind    string
}

func (s externalLog) add(in stream.Stream[replica.Batch], o replica.Options) {
	in.To(adapter.Log(s.changes, o), replica.Single, stream.UID(o.UID+"sink-"+s.kind), stream.Name(o.Name))
}

func (externalLog) describe(context.Context, replica.Name) (string, error) { return "not checked", nil }

// copiesRenamed reports whether a renamed table must be copied again because its targets have changed. It is false for a table without a
// key, which a new copy would stop.
func (externalLog) copiesRenamed(t *replica.Table, before []replica.Name) bool {
	return len(t.Key) > 0 && !slices.Equal(before, t.Targets)
}
