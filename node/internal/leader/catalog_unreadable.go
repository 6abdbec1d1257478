package leader

import (
	"errors"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/internal/vault"
	"github.com/weirstream/weir/web"
)

// An object of the catalog cannot be decrypted if its encryption key was removed too early. This file keeps the other objects usable.

// AffectsAllObjects reports whether an error of OpenObject is caused by the node's keys as a whole.
func (m *Metadata) AffectsAllObjects(err error) bool {
	if m.keys == nil || errors.Is(err, vault.ErrUnavailable) {
		return true
	}
	_, err = m.keys.Outdated()
	return err != nil
}

// ReadableObjects returns the definitions in the catalog, by key. For an object that cannot be decrypted, it has the error instead, under
// web.RefusedPrefix and the key. Code that deletes unused files must call Objects, so that it overlooks no object.
func (m *Metadata) ReadableObjects() (map[string]string, error) {
	return m.unsealReadable(m.Records.Objects(), "")
}

// unsealReadable fails if the object with the key needed cannot be decrypted.
func (m *Metadata) unsealReadable(objects []metadata.Setting, needed string) (map[string]string, error) {
	all := map[string]string{}
	for _, o := range objects {
		switch text, err := m.unsealObject(o.Key, o.Value); {
		case err == nil:
			all[o.Key] = text
		case o.Key == needed || m.AffectsAllObjects(err):
			return nil, err
		default:
			all[web.RefusedPrefix+o.Key] = err.Error()
		}
	}
	return all, nil
}
