package checkpoint

import (
	"errors"
	"fmt"

	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/state"
)

// Remote lets a subtask's state read s until stopped is closed.
func Remote(s Store, stopped <-chan struct{}) state.Remote {
	return state.Remote{Stopped: stopped, Open: func(name string) (state.RemoteFile, error) {
		f, err := s.Open(name)
		if err != nil {
			return nil, stateError(err)
		}
		disableReadAhead(f)
		return &remoteFile{f}, nil
	}}
}

type remoteFile struct{ File }

func (f *remoteFile) ReadAt(into []byte, offset int64) (int, error) {
	n, err := f.File.ReadAt(into, offset)
	return n, stateError(err)
}

// stateError marks damage as package state does. A missing file is not damage here: its store may be unmounted.
func stateError(err error) error {
	if errors.Is(err, ErrDamaged) {
		return fmt.Errorf("%w: %s", state.ErrDamaged, err.Error())
	}
	return err
}

func disableReadAhead(file any) {
	if b, ok := file.(filesystem.Buffered); ok {
		b.DisableReadAhead()
	}
}

// DisableReadAhead implements filesystem.Buffered.
func (f blobFile) DisableReadAhead() { disableReadAhead(f.File) }

// DisableReadAhead implements filesystem.Buffered.
func (f decryptedFile) DisableReadAhead() { disableReadAhead(f.Closer) }
