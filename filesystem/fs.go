package filesystem

import (
	"errors"
	"io"
	"io/fs"
)

// FS is a file system. Any goroutine may call any method, and all may block. Errors name the file; they wrap fs.ErrNotExist and
// fs.ErrExist where these apply. Directories are made as they are needed.
type FS interface {
	// Open opens a file for ranged reads.
	Open(name string) (File, error)
	// Stat describes a file or a directory.
	Stat(name string) (fs.FileInfo, error)
	// Walk calls visit for the files in dir, with their names below dir. It goes into the directories whose own name enter accepts;
	// into none if enter is nil. A dir that does not exist is empty.
	Walk(dir string, enter func(name string) bool, visit func(name string, info fs.FileInfo) error) error
	// Create begins a file that appears, or replaces another one, at Commit.
	Create(name string) (Writer, error)
	// CreateIfAbsent makes a file of data. Of any number of callers in any number of processes one wins, and the others get fs.ErrExist.
	CreateIfAbsent(name string, data []byte) error
	// Delete deletes a file or an empty directory. One that does not exist is no error.
	Delete(name string) error

	Stager
}

// File is an open file. Several goroutines may call ReadAt at once.
type File interface {
	io.ReaderAt
	io.Closer
	Stat() (fs.FileInfo, error)
}

// Buffered is a File that fetches more than is asked for, as those of object stores do.
type Buffered interface {
	// DisableReadAhead makes each later read one request for exactly its bytes, which waits for no other read.
	DisableReadAhead()
}

// Versioned is the fs.FileInfo of a file that never changes in place. Version differs for another file of the same name.
type Versioned interface{ Version() string }

// Appendable is the fs.FileInfo of a remote file that may be visible before it is complete. While it is being written its size lags,
// and is usually 0.
type Appendable interface{ Appendable() }

// Writer writes one file. One goroutine uses it, and Commit or Abort ends it.
type Writer interface {
	io.Writer
	// Commit makes the file visible. After an error it is as if Abort had been called.
	Commit() error
	// Abort forgets the file. After Commit it does nothing.
	Abort()
}

// Stager writes files in two phases, for output that is exactly once: a staged file is durable and invisible, and any process can
// publish it. A name is staged once, by one writer.
type Stager interface {
	// Stage begins a file.
	Stage(name string) (Staged, error)
	// Recover reads an unfinished file, at least as far as it was at the Sync that returned kept.
	Recover(name string, kept []byte) (io.ReadCloser, error)
	// Publish makes a finished file of size bytes visible. It may be repeated. The error wraps fs.ErrNotExist if the file is neither
	// staged nor visible.
	Publish(name string, size int64, receipt []byte) error
	// Discard removes a staged file.
	Discard(name string) error
	// Sweep removes the staged files that abandoned accepts. Their names are below dir; enter is as for Walk.
	Sweep(dir string, enter, abandoned func(name string) bool) error
}

// Staged is a file that is being staged. One goroutine uses it at a time, and Finish or Close ends it.
type Staged interface {
	io.Writer
	// Sync makes what was written recoverable, and the file can be written on. The caller keeps at most limit bytes for Recover.
	// If that is not enough the error is ErrMustFinish.
	Sync(limit int) (kept []byte, err error)
	// Finish makes the file durable, and returns what Publish needs.
	Finish() (receipt []byte, err error)
	// Close gives the file up. What Sync has made recoverable stays so.
	Close() error
}

// ErrMustFinish says that a staged file can become durable only by being finished.
var ErrMustFinish = errors.New("the file must be finished to be durable")

// Optional abilities of an FS, which checkpoint stores use where they exist.
type (
	// Checker tests at startup that the server supports everything a store needs. Its error says what to do.
	Checker interface{ Check() error }
	// TreeDeleter deletes a directory with all it contains, unfinished files included. A missing one is no error.
	TreeDeleter interface{ DeleteAll(dir string) error }
	// Copier copies a file without moving its bytes through this process.
	Copier interface{ Copy(from, to string) error }
	// UploadAborter removes what killed writers of Create have left under dir, and returns how many files that was.
	// over selects them by their intended names within dir; nil selects all.
	UploadAborter interface {
		AbortUploadsIf(dir string, over func(name string) bool) (int, error)
	}
)
