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
func (s *Session) newTable(path []string, def *ast.CreateTable, env table.Env) (c plan.Connector, err error) {
	err = s.withSecrets(def.Options, func(options []ast.Option) error {
		resolved := *def
		resolved.Options = options
		c, err = table.New(path, &resolved, env)
		return err
	})
	return c, err
}

// withSecrets calls use with options whose references are resolved, and keeps their values out of its error.
func (s *Session) withSecrets(options []ast.Option, use func(resolved []ast.Option) error) error {
	if !slices.ContainsFunc(options, func(o ast.Option) bool { return secret.HasReference(o.Value) }) {
		return use(options)
	}
	engine, remote := s.config.Engine.(Remote)
	remote = remote && engine.RunsInsertsElsewhere()
	resolved := slices.Clone(options)
	for i, o := range options {
		value, err := secretref.Expand(o.Key, o.Value, func(reference string) (string, error) { return s.resolve(reference, remote) })
		if err != nil {
			return err
		}
		resolved[i].Value = value
	}
	switch err := use(resolved); {
	case err != nil && s.unresolved != nil:
		return fmt.Errorf("%s; it was checked with a placeholder, because this client %w", secret.ScrubKnown(err.Error()), s.unresolved)
	case err != nil:
		return errors.New(secret.ScrubKnown(err.Error()))
	}
	return nil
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
