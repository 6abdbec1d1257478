package disk

import (
	"testing"

	"github.com/weirstream/weir/state"
)

// Hook is called before each access to a file. An error fails the access.
type Hook func(read bool) error

type hookedFS struct {
	fileSystem
	hook Hook
}

type hookedFile struct {
	file
	hook Hook
}

func (h hookedFS) wrap(open func() (file, error)) (file, error) {
	if err := h.hook(false); err != nil {
		return nil, err
	}
	f, err := open()
	return hookedFile{f, h.hook}, err
}

func (h hookedFS) do(change func(string) error, name string) error {
	if err := h.hook(false); err != nil {
		return err
	}
	return change(name)
}

func (h hookedFS) Create(name string) (file, error) {
	return h.wrap(func() (file, error) { return h.fileSystem.Create(name) })
}

func (h hookedFS) Link(existing, name string) (file, error) {
	return h.wrap(func() (file, error) { return h.fileSystem.Link(existing, name) })
}

func (h hookedFS) Remove(name string) error   { return h.do(h.fileSystem.Remove, name) }
func (h hookedFS) RemoveAll(dir string) error { return h.do(h.fileSystem.RemoveAll, dir) }
func (h hookedFS) MkdirAll(dir string) error  { return h.do(h.fileSystem.MkdirAll, dir) }

func (h hookedFile) ReadAt(b []byte, at int64) (int, error) {
	if err := h.hook(true); err != nil {
		return 0, err
	}
	return h.file.ReadAt(b, at)
}

func (h hookedFile) WriteAt(b []byte, at int64) (int, error) {
	if err := h.hook(false); err != nil {
		return 0, err
	}
	return h.file.WriteAt(b, at)
}

// OpenInMemory is Open with files in memory, and a hook.
func OpenInMemory(hook Hook) (*Store, error) {
	return openOn(hookedFS{memoryFS{}, hook}, "/state", MinBudget)
}

// hookedFiles has a hook for reads and writes only.
type hookedFiles struct {
	fileSystem
	hook Hook
}

func (h hookedFiles) Create(name string) (file, error) {
	f, err := h.fileSystem.Create(name)
	return hookedFile{f, h.hook}, err
}

// HookAll gives a hook to the reads and writes of the stores that are opened during the test.
func HookAll(t *testing.T, hook Hook) {
	plain := system
	t.Cleanup(func() { system = plain })
	system = hookedFiles{plain, hook}
}

// SubtaskWith is Subtask with memory of its own.
func (s *Store) SubtaskWith(b *state.Budget) *state.Cold { return state.NewCold(newArea(s), b) }

// Shrink gives the store tinySizes.
func (s *Store) Shrink() { s.sizes = tinySizes }
