package encryption

import (
	"crypto/rand"
	"errors"
	"fmt"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/internal/vault"
)

const (
	// renewEvery is how soon a rotation in Vault takes effect.
	renewEvery = time.Minute
	// maxUnwrapped bounds the remembered keys of other processes.
	maxUnwrapped = 4096
)

// transit has a random key for this process, whose id is that key as Vault has encrypted it. Data never goes to Vault.
type transit struct {
	server      vault.Config
	mount, name string

	// mu guards what follows. It is not held during requests.
	mu        sync.Mutex
	own       key
	renewed   time.Time
	unwrapped map[string][]byte
}

func newTransit(server vault.Config, key string) *transit {
	return &transit{server: server, mount: path.Dir(key), name: path.Base(key), unwrapped: map[string][]byte{}}
}

// generationOf returns the part of an id that changes with a rotation: vault:v3, or the whole id of a key in a file.
func generationOf(id string) string {
	if strings.HasPrefix(id, filePrefix) {
		return id
	}
	return id[:max(0, strings.LastIndexByte(id, ':'))]
}

func (t *transit) failed(err error) error {
	return fmt.Errorf("%w: weir.encryption.vault.key %s/%s: %w", checkpoint.ErrNoKey, t.mount, t.name, err)
}

// current returns this process's key, and replaces it once Vault's key has been rotated. It keeps the key while Vault is unavailable.
func (t *transit) current() (key, error) {
	t.mu.Lock()
	own, due := t.own, t.own.id == "" || time.Since(t.renewed) >= renewEvery
	if due {
		t.renewed = time.Now()
	}
	t.mu.Unlock()
	if !due {
		return own, nil
	}
	fresh, err := t.generate()
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case err != nil && (t.own.id == "" || !errors.Is(err, vault.ErrUnavailable)):
		t.renewed = time.Time{}
		return key{}, t.failed(err)
	case err == nil && generationOf(fresh.id) != generationOf(t.own.id):
		t.own, t.unwrapped[fresh.id] = fresh, fresh.bytes
	}
	return t.own, nil
}

func (t *transit) generate() (key, error) {
	k := key{bytes: make([]byte, keySize)}
	_, _ = rand.Read(k.bytes) // never fails
	var out struct{ Ciphertext string }
	if err := t.server.Call(t.mount+"/encrypt/"+t.name, map[string][]byte{"plaintext": k.bytes}, &out); err != nil {
		return key{}, err
	}
	if k.id = out.Ciphertext; !strings.HasPrefix(k.id, "vault:") || len(k.id) > maxID {
		return key{}, errors.New("the key's type is not supported: use a symmetric one, such as aes256-gcm96")
	}
	return k, nil
}

func (t *transit) find(id string) ([]byte, error) {
	t.mu.Lock()
	found := t.unwrapped[id]
	if id == t.own.id {
		found = t.own.bytes
	}
	t.mu.Unlock()
	if found != nil {
		return found, nil
	}
	found, err := t.unwrap(id)
	if err != nil {
		return nil, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.unwrapped) >= maxUnwrapped {
		clear(t.unwrapped)
	}
	t.unwrapped[id] = found
	return found, nil
}

func (t *transit) unwrap(id string) ([]byte, error) {
	var out struct{ Plaintext []byte }
	if err := t.server.Call(t.mount+"/decrypt/"+t.name, map[string]string{"ciphertext": id}, &out); err != nil {
		return nil, t.failed(err)
	}
	if len(out.Plaintext) != keySize {
		return nil, t.failed(fmt.Errorf("the answer has %d bytes instead of a key", len(out.Plaintext)))
	}
	return out.Plaintext, nil
}
