package leader

import (
	"errors"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/internal/vault"
	"github.com/weirstream/weir/web"
)

// An object whose key was removed too early must not stop the work on all others.

// AffectsAllObjects reports whether an error of OpenObject is caused by the node's keys as a whole.
func (m *Metadata) AffectsAllObjects(err error) bool {
	if m.keys == nil || errors.Is(err, vault.ErrUnavailable) {
		return true
	}
	_, err = m.keys.Outdated()
	return err != nil
}

// ReadableObjects is Objects with a refusal in the place of each object that cannot be decrypted. Whatever deletes unused files must
// call Objects instead.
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
