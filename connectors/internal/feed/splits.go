package feed

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
)

// Once returns an enumerator for a source that asks its server for the splits once, when the job first starts.
func Once(a connectors.Assignment, find func(ctx context.Context) ([]connectors.Split, error)) connectors.Enumerator {
	return &once{assignment: a, find: find}
}

type once struct {
	assignment connectors.Assignment
	find       func(ctx context.Context) ([]connectors.Split, error)
	found      bool
}

func (o *once) Assignment() connectors.Assignment { return o.assignment }
func (o *once) Snapshot() ([]byte, error)         { return json.Marshal(o.found) }
func (o *once) Close() error                      { return nil }

func (o *once) Restore(state []byte) error {
	if err := json.Unmarshal(state, &o.found); err != nil {
		return fmt.Errorf("the checkpoint belongs to another source: %w", err)
	}
	return nil
}

func (o *once) Discover(ctx context.Context) (splits []connectors.Split, done bool, err error) {
	if !o.found {
		splits, err = o.find(ctx)
		o.found = err == nil
	}
	return splits, o.found, err
}

// NewSplit returns a split with a state in JSON.
func NewSplit(id string, state any) connectors.Split {
	return connectors.Split{ID: id, State: EncodeState(state), Watermark: flow.MinTime}
}

// EncodeState returns a struct of strings, bytes and integers as JSON.
func EncodeState(state any) []byte {
	b, _ := json.Marshal(state) // such fields cannot fail
	return b
}

// DecodeState reads the result of EncodeState.
func DecodeState(s connectors.Split, state any) error {
	if err := json.Unmarshal(s.State, state); err != nil {
		return connectors.Permanent(fmt.Errorf("split %s: the checkpoint belongs to another source: %w", s.ID, err))
	}
	return nil
}

// OtherSource is the error for a checkpoint that was taken while the source read something else.
func OtherSource(was, is string) error {
	return connectors.Permanent(fmt.Errorf("the checkpoint belongs to %s, not %s: give the source another UID, or start without it", was, is))
}
