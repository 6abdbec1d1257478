package programs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/internal/suspicion"
)

// Copies are the executables that this node has a copy of: those that run here.
type Copies struct {
	library Library
	dir     string

	mu    sync.Mutex // guards uses, and copyings' order
	uses  map[string]*copied
	swept bool
}

type copied struct {
	users int
	once  sync.Once
	err   error
}

// NewCopies keeps copies in directory dir, which nobody else may use.
func NewCopies(l Library, dir string) *Copies {
	return &Copies{library: l, dir: dir, uses: map[string]*copied{}}
}

// Use returns the path of an executable, which is fetched if it is not here. done must be called when it is not needed any more: with
// the last of those who use it the copy goes.
func (c *Copies) Use(digest string) (path string, done func(), err error) {
	if !IsDigest(digest) {
		return "", nil, fmt.Errorf("executable %.80q: %w", digest, ErrNotFound)
	}
	c.mu.Lock()
	if !c.swept { // what a node that was killed has left
		c.swept = true
		_ = os.RemoveAll(c.dir) // a copy that stays only wastes space
	}
	u := c.uses[digest]
	if u == nil {
		u = &copied{}
		c.uses[digest] = u
	}
	u.users++
	c.mu.Unlock()
	path = filepath.Join(c.dir, digest)
	u.once.Do(func() { u.err = c.fetch(digest, path) })
	done = sync.OnceFunc(func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if u.users--; u.users == 0 {
			delete(c.uses, digest)
			_ = os.Remove(path)  // a copy that stays only wastes space
			_ = os.Remove(c.dir) // if it was the last
		}
	})
	if u.err != nil {
		done()
		return "", nil, u.err
	}
	return path, done, nil
}

// InUse reports whether somebody here uses an executable.
func (c *Copies) InUse(digest string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.uses[digest] != nil
}

// Clear removes all copies: the node ends, and nothing of its programs runs any more.
func (c *Copies) Clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	_ = os.RemoveAll(c.dir) // the next start tries again
}

// fetch reads again what seems damaged, because the store may have given one bad answer.
func (c *Copies) fetch(digest, path string) error {
	var findings suspicion.Findings
	err := c.fetchOnce(digest, path)
	for (errors.Is(err, ErrDamaged) || checkpoint.IsDamage(err)) && !findings.Add(err.Error()) {
		err = c.fetchOnce(digest, path)
	}
	return err
}

func (c *Copies) fetchOnce(digest, path string) error {
	e, err := c.library.Get(digest)
	if Incomplete(err) { // it is being looked at before it is complete
		var have []int
		if have, err = c.library.Have(digest); err == nil {
			e.Size, err = c.library.size(digest, have)
		}
	}
	if err != nil {
		return err
	}
	if err := os.MkdirAll(c.dir, 0o700); err != nil {
		return err
	}
	if err := private(c.dir); err != nil {
		return err
	}
	f, err := os.OpenFile(path+".new", os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o700)
	if err != nil {
		return err
	}
	err = errors.Join(c.library.Copy(digest, e.Size, f), f.Close())
	if err == nil {
		err = os.Rename(path+".new", path)
	}
	if err != nil {
		_ = os.Remove(path + ".new") // a copy that stays only wastes space
	}
	return err
}

// size adds up pieces.
func (l Library) size(digest string, have []int) (int64, error) {
	var size int64
	for i, n := range have {
		if i != n {
			return 0, fmt.Errorf("executable %s: piece %d is missing, send it again: %w", short(digest), i+1, ErrNotFound)
		}
		f, err := l.Store.Open(piece(digest, n))
		if err != nil {
			return 0, err
		}
		size += f.Size()
		_ = f.Close() // it was not written
	}
	if size == 0 {
		return 0, fmt.Errorf("executable %s: %w", short(digest), ErrNotFound)
	}
	return size, nil
}

// Mode bits that let others put files into a directory.
const (
	groupWrites = 0o020
	othersWrite = 0o002
)

// private refuses a directory in which, or above which, others may put another file in the place of one of ours. A group above is let
// be: on many systems each user has one of his own.
func private(dir string) error {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	for at := abs; ; at = filepath.Dir(at) {
		info, err := os.Stat(at)
		if err != nil {
			return err
		}
		m := info.Mode()
		if m&othersWrite != 0 && m&fs.ModeSticky == 0 || at == abs && (m&(othersWrite|groupWrites) != 0 || !ours(info)) {
			return fmt.Errorf("refusing to run programs from %s: other users can write to %s (%v): remove that permission with chmod, "+
				"or use a different weir.node.data-dir", abs, at, m)
		}
		if at == filepath.Dir(at) {
			return nil
		}
	}
}
