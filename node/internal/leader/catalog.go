package leader

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/weirstream/weir/cluster/consensus"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/web"
)

// Objects returns all definitions of the catalog by their keys.
func (m *Metadata) Objects(context.Context) (map[string]string, error) { return m.objectsOf(m.Records) }

// ObjectsUnder is that of web.Catalog.
func (m *Metadata) ObjectsUnder(key string) (map[string]string, error) {
	return m.unsealReadable(m.Records.ObjectsUnder(key), key)
}

func (m *Metadata) objectsOf(records *metadata.Store) (map[string]string, error) {
	all := map[string]string{}
	for _, o := range records.Objects() {
		text, err := m.unsealObject(o.Key, o.Value)
		if err != nil {
			return nil, err
		}
		all[o.Key] = text
	}
	return all, nil
}

// PutObject is that of web.Catalog. The object keeps its owner.
func (m *Metadata) PutObject(ctx context.Context, c web.ObjectChange) error {
	return m.PutOwnedObject(ctx, c, func(*Ownership) {})
}

// PutOwnedObject is PutObject, and stores the Ownership as edit leaves it.
func (m *Metadata) PutOwnedObject(ctx context.Context, c web.ObjectChange, edit func(*Ownership)) error {
	term := m.Term()
	if term == 0 {
		return m.NotLeader()
	}
	if m.Records.IsComputed(c.Key) { // also for an equal text, by which a refresh checks that it is the only writer
		return web.Invalidf("another statement is computing the %s: wait for it, or see node changes", objectName(c.Key))
	}
	ctx, cancel := context.WithTimeout(ctx, proposeTimeout)
	defer cancel()
	change, err := m.sealedChange(c, edit)
	if err != nil {
		return err
	}
	// Clients check their rights with an equal text, which needs no entry in the log.
	if c.Text == c.Old && m.ConfirmLeading(ctx) == nil && change.Text == m.Records.Object(c.Key) {
		return nil
	}
	if err := m.Records.CheckRoom(change); err != nil {
		return web.Invalidf("%v", err)
	}
	err = metadata.Do(ctx, m.Adds, term, change)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, metadata.ErrChanged):
		return web.Conflictf("%v", err)
	case errors.Is(err, consensus.ErrUncertain):
		return web.Unavailablef("%v: try it again", err)
	}
	return err
}

// unsealObject returns the definition in a stored object.
func (m *Metadata) unsealObject(key, stored string) (string, error) {
	whole, err := m.decryptObject(key, stored)
	_, text := splitOwnership(whole)
	return text, err
}

func (m *Metadata) decryptObject(key, stored string) (string, error) {
	text, err := m.keys.Unseal(stored)
	if err != nil {
		return "", fmt.Errorf("the catalog's %s is encrypted: %w", objectName(key), err)
	}
	return text, nil
}

// objectName is the kind and the name of an object, for messages.
func objectName(key string) string {
	return strings.ReplaceAll(strings.Replace(key, "\x00", " ", 1), "\x00", ".")
}

// sealedChange returns the command for a change of the catalog, whose texts are encrypted in the metadata.
func (m *Metadata) sealedChange(c web.ObjectChange, edit func(*Ownership)) (*metadata.PutObject, error) {
	stored := m.Records.Object(c.Key)
	ownership, current, err := m.OpenObject(c.Key, stored)
	if err != nil {
		return nil, err
	} else if current != c.Old && current != c.Text { // an equal text is a repeated request
		return nil, web.Conflictf("object %.80q: %v", c.Key, metadata.ErrChanged)
	}
	put, before := &metadata.PutObject{Key: c.Key, Old: stored, Text: stored}, ownership.Attach(current)
	if current == c.Old {
		edit(&ownership)
	}
	if after := ownership.Attach(c.Text); after != before {
		put.Text, err = m.keys.Seal(after)
	}
	return put, err
}

// resealCatalog encrypts the catalog's objects that are not encrypted, or that have an earlier key. A new leader calls
// it.
func (m *Metadata) resealCatalog(term flow.Term) {
	outdated, err := m.keys.Outdated()
	if err == nil {
		for _, o := range m.Records.Objects() {
			if outdated(o.Value) && m.Term() == term && m.Ctx.Err() == nil {
				err = errors.Join(err, m.resealObject(term, o.Key, o.Value))
			}
		}
	}
	if err != nil && m.Ctx.Err() == nil {
		m.Log.Warn("some objects of the catalog could not be encrypted with the current key; the next leader tries again", "error", err)
	}
}

func (m *Metadata) resealObject(term flow.Term, key, stored string) error {
	text, err := m.decryptObject(key, stored)
	if err == nil {
		text, err = m.keys.Seal(text)
	}
	if err != nil {
		return err
	}
	if err = m.Do(term, &metadata.PutObject{Key: key, Old: stored, Text: text}); errors.Is(err, metadata.ErrChanged) {
		return nil // a user has replaced it, or a change holds it and calls resealCatalog at its end
	}
	return err
}
