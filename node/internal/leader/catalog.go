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
	return m.unsealObjects(m.Records.ObjectsUnder(key))
}

func (m *Metadata) objectsOf(records *metadata.Store) (map[string]string, error) {
	return m.unsealObjects(records.Objects())
}

func (m *Metadata) unsealObjects(objects []metadata.Setting) (map[string]string, error) {
	all := map[string]string{}
	for _, o := range objects {
		text, err := m.unsealObject(o.Key, o.Value)
		if err != nil {
			return nil, err
		}
		all[o.Key] = text
	}
	return all, nil
}

// PutObject is that of web.Catalog.
func (m *Metadata) PutObject(ctx context.Context, c web.ObjectChange) error {
	term := m.Term()
	if term == 0 {
		return m.NotLeader()
	}
	if m.Records.IsComputed(c.Key) { // also for an equal text, by which a refresh checks that it is the only writer
		return web.Invalidf("another statement is computing the %s: wait for it, or see node changes", objectName(c.Key))
	}
	ctx, cancel := context.WithTimeout(ctx, proposeTimeout)
	defer cancel()
	if c.Text == c.Old && m.ConfirmLeading(ctx) == nil { // clients check their rights so, which needs no entry in the log
		if now, err := m.ObjectsUnder(c.Key); err != nil || now[c.Key] == c.Text {
			return err
		}
	}
	change, err := m.sealedChange(c.Key, c.Old, c.Text)
	if err != nil {
		return err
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

func (m *Metadata) unsealObject(key, stored string) (string, error) {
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
func (m *Metadata) sealedChange(key, old, text string) (_ *metadata.PutObject, err error) {
	c := &metadata.PutObject{Key: key, Old: old}
	if c.Text, err = m.keys.Seal(text); err != nil || m.keys == nil {
		return c, err
	}
	for _, o := range m.Records.ObjectsUnder(key) {
		if o.Key != key {
			continue
		}
		current, err := m.unsealObject(key, o.Value)
		if err != nil {
			return nil, err
		}
		if current == old {
			c.Old = o.Value
		}
	}
	return c, nil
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
	text, err := m.unsealObject(key, stored)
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
