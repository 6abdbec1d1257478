package journal

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors/internal/replica"
)

// This file handles a Create whose table already exists. The committer adopts the table if its key fits and replica.Existing.Adopt
// accepts its rows. That decision depends on the table's owner: the source table from which it was filled. The store keeps each owner in
// an entry that outlasts the pipeline, so a job that starts without state can recognize the rows of an earlier job.

func ownerKey(table replica.Name) string { return "owner/" + idOf(table.Database, "/", table.Table) }

func loadOwner(ctx context.Context, s Store, table replica.Name) (owner string, _ error) {
	encoded, err := s.Load(ctx, ownerKey(table))
	if err == nil && encoded != nil {
		err = json.Unmarshal(encoded, &owner)
	}
	return owner, err
}

func (c *committer) setOwner(ctx context.Context, table replica.Name, owner string) error {
	old, err := loadOwner(ctx, c.store, table)
	if err != nil || old == owner {
		return err
	}
	encoded, _ := json.Marshal(owner) // a string can always be encoded
	return c.store.Save(ctx, ownerKey(table), encoded)
}

func existing(ctx context.Context, s Store, table replica.Name) (e replica.Existing, err error) {
	e.HasRows, err = s.HasRows(ctx, table)
	if err == nil {
		e.Owner, err = loadOwner(ctx, s, table)
	}
	return e, err
}

// noteRemoval updates the records after a step was applied. A target that has lost all its older rows no longer counts as prefilled, and
// the name of a dropped or renamed table no longer has an owner.
func (c *committer) noteRemoval(ctx context.Context, p *progress, s *Step) error {
	switch {
	case s.Copy:
	case s.Action == Truncate, s.Action == Swap:
		delete(p.Prefilled, s.Target)
	case s.Action == Drop:
		delete(p.Prefilled, s.Target)
		return c.setOwner(ctx, s.Table, "")
	case s.Action == Rename:
		return c.setOwner(ctx, s.From, "")
	}
	return nil
}

// adopt prepares a table that exists for the rows of a Create.
func (c *committer) adopt(ctx context.Context, p *progress, s *Step, stored *Stored) error {
	key := s.KeyNames()
	err := stored.checkKey(key)
	if err != nil {
		return Refusef("%w", err)
	}
	if stored.Check != nil {
		if err := stored.Check(ctx, s); err != nil {
			return err
		}
	}
	found, err := existing(ctx, c.store, s.Table)
	if err != nil {
		return err
	}
	owner, prefilled, err := found.Adopt(replica.Adoption{Owner: s.Owner, Keyed: len(key) > 0, Replaces: s.Replaced}, c.options)
	if err != nil {
		return Refusef("%w", err)
	}
	if prefilled {
		p.Prefilled[s.Target] = true
		c.log.Warn("the table has rows: "+replica.PrefilledWarning, "table", s.Table.String())
	}
	for _, f := range s.Fields {
		if slices.Contains(stored.Columns, f.Name) {
			continue
		}
		if applies, _ := c.options.Applies(replica.AddColumn, ""); !applies && !stored.Schemaless { // the error only says the same
			return Refusef("it exists without the column %s, and %s is not applied; add the column", f.Name, replica.AddColumn)
		}
		add := *s
		add.Action, add.Edit = Alter, &replica.Edit{Change: replica.AddColumn, Field: replica.Field{Field: f}}
		if err := c.store.Apply(ctx, &add); err != nil {
			return err
		}
	}
	return c.setOwner(ctx, s.Table, owner)
}

func (s *Stored) checkKey(key []string) error {
	if !s.Schemaless && !slices.Equal(slices.Sorted(slices.Values(key)), slices.Sorted(slices.Values(s.Key))) {
		return fmt.Errorf("it exists with the key %q, and the source has %q", s.Key, key)
	}
	return nil
}

// Preview implements replica.TargetReader. It leaves out the owner, because Store.Load may create Table.
func (s Sink) Preview(ctx context.Context, t *replica.Table, target replica.Name) (found replica.Existing, _ error) {
	var key []string
	for _, at := range t.Key {
		key = append(key, t.Columns[at].Name)
	}
	err := s.withTarget(ctx, target, func(store Store, stored *Stored) error {
		err := stored.checkKey(key)
		if err != nil {
			return refusal(err)
		}
		return store.Do(ctx, "", func(ctx context.Context) (err error) {
			found.HasRows, err = store.HasRows(ctx, s.Server.Place(target))
			return err
		})
	})
	return found, err
}
