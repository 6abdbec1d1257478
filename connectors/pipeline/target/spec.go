package target

import (
	"errors"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/types"
)

// Spec declares a type of sink.
//
// Its constructor runs whenever a pipeline file is parsed, on clients too, so it must not connect. It also runs when keys are invalid,
// and sees their defaults then. While a file is only validated, it sees placeholders in place of secrets. An error that names a key in
// single quotes is reported at the line of that key.
type Spec struct {
	// Name is the value of the sink's key type. Checkpoints depend on it.
	Name string
	// Description is a sentence or two of Markdown for pipeline.Reference.
	Description string
	// Options declares the keys. Every sink has type, name, include.schema.changes and exclude.schema.changes without declaring them.
	Options []connector.Option
	Kind    Kind
	// NewTables is the constructor of a Mirror or an Archive.
	NewTables func(*connector.Options) (Tables, error)
	// NewLog is the constructor of a Log. The sink runs in one subtask, and determines the delivery guarantee.
	NewLog func(*connector.Options) (connectors.Sink[Change], error)
}

// Check reports a declaration that contradicts itself.
func (s Spec) Check() error {
	switch {
	case s.Kind != Mirror && s.Kind != Archive && s.Kind != Log:
		return errors.New("its Kind must be Mirror, Archive or Log")
	case (s.NewLog != nil) != (s.Kind == Log) || (s.NewTables != nil) == (s.Kind == Log):
		return errors.New("a Log must have only NewLog, and a Mirror or an Archive only NewTables")
	}
	return nil
}

// Name names a target. It has the fields Database and Table, and the method String. Database is empty if a route has only one part, and
// has two parts if a route has three.
type Name = replica.Name

// Text returns a value that is not NULL as a string, for a system that has no type for it. Times have at least six fractional digits,
// and are in UTC. Bytes are in Base64, and arrays are JSON.
func Text(t types.Type, v types.Value) string { return journal.Text(t, v) }

// ParseText reverses Text.
func ParseText(t types.Type, text string) (types.Value, error) { return journal.ParseText(t, text) }
