package session

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/internal/secretref"
	"github.com/weirstream/weir/internal/vault"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/table"
)

// Remote is an Engine that may run INSERTs in other processes. If it does, a session submits them even if it cannot resolve their
// secrets itself.
type Remote interface {
	Engine
	RunsInsertsElsewhere() bool
}

// resolve returns the value of a reference to a secret. With deferrable, a secret that this process lacks becomes a placeholder.
func (s *Session) resolve(reference string, deferrable bool) (string, error) {
	if s.config.AllowSecret != nil {
		if err := s.config.AllowSecret(secret.NameOf(reference)); err != nil {
			return "", err
		}
	}
	value, err := secretref.Resolve(reference)
	if s.unresolved = cmp.Or(s.unresolved, err); err != nil && deferrable {
		return secretref.Placeholder, nil
	}
	return value, err
}

// newTable makes a connector from a copy of def in which the references are resolved. Only the connector sees that copy.
func (s *Session) newTable(path []string, def *ast.CreateTable, env table.Env) (plan.Connector, error) {
	if !slices.ContainsFunc(def.Options, func(o ast.Option) bool { return secret.HasReference(o.Value) }) {
		return table.New(path, def, env)
	}
	engine, remote := s.config.Engine.(Remote)
	remote = remote && engine.RunsInsertsElsewhere()
	resolved := *def
	resolved.Options = slices.Clone(def.Options)
	for i, o := range def.Options {
		value, err := secretref.Expand(o.Key, o.Value, func(reference string) (string, error) { return s.resolve(reference, remote) })
		if err != nil {
			return nil, err
		}
		resolved.Options[i].Value = value
	}
	c, err := table.New(path, &resolved, env)
	switch {
	case err != nil && s.unresolved != nil:
		return nil, fmt.Errorf("%s; it was checked with a placeholder, because this client %w", secret.ScrubKnown(err.Error()), s.unresolved)
	case err != nil:
		return nil, errors.New(secret.ScrubKnown(err.Error()))
	}
	return c, nil
}

// writtenIn allows only the secrets whose references appear literally in script. A node authorizes those when it accepts a job, and
// does not see references that are spelled with escapes, or that an external catalog returns.
func writtenIn(script string) func(name string) error {
	written := secret.References(script)
	return func(name string) error {
		if !slices.Contains(written, "${"+name+"}") {
			return fmt.Errorf("the reference to the secret %s must be written in the job's script, without escapes", name)
		}
		return nil
	}
}

// withOutage keeps an outage of Vault recognizable in err, since errors of statements carry only their text.
func (s *Session) withOutage(err error) error {
	if errors.Is(s.unresolved, vault.ErrUnavailable) {
		return s.unresolved
	}
	return err
}
