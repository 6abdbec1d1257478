package s3

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/filesystem/s3"
)

// Options say where the bucket is and how to reach it.
type Options = s3.Options

// Defaults of Options.
const (
	DefaultRegion         = s3.DefaultRegion
	DefaultPartSize       = s3.DefaultPartSize
	DefaultReadAhead      = s3.DefaultReadAhead
	DefaultRequestTimeout = s3.DefaultRequestTimeout
	DefaultRetryTimeout   = s3.DefaultRetryTimeout
)

// maxListed bounds what one List returns: a store with more files than that is not one of checkpoints.
const maxListed = 1_000_000

// Store is a checkpoint.Store in a bucket. Make it with New.
type Store struct{ bucket *s3.Bucket }

var (
	_ checkpoint.Store  = (*Store)(nil)
	_ checkpoint.Copier = (*Store)(nil)
)

// New makes a store of what o says. It reads the files that o names, and makes no request: see Check.
func New(o Options) (*Store, error) {
	if err := checkURL(o.URL); err != nil {
		return nil, err
	}
	b, err := s3.New(o)
	if err != nil {
		return nil, err
	}
	return &Store{b}, nil
}

func checkURL(at string) error {
	_, prefix, err := s3.ParseURL(at)
	if err != nil {
		return err
	}
	if err := checkDir(prefix); err != nil {
		return fmt.Errorf("s3: %q: its prefix: %w", at, err)
	}
	return nil
}

// checkDir is checkpoint.CheckName for directories; "" is all.
func checkDir(dir string) error {
	if dir == "" {
		return nil
	}
	return checkpoint.CheckName(dir)
}

// Check tries all that a Store needs of its server, conditional writes too. Its error says what to do.
func (s *Store) Check() error { return s.bucket.Check() }

// Close ends all calls under way with an error, and all later ones.
func (s *Store) Close() error { return s.bucket.Close() }

// URL is where the store is.
func (s *Store) URL() string { return s.bucket.URL() }

// storeError gives an error about a blob the form that checkpoint.Store promises.
func storeError(name string, err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("store: %s %w", name, checkpoint.ErrNotFound)
	case errors.Is(err, fs.ErrExist):
		return fmt.Errorf("store: %s %w", name, checkpoint.ErrExists)
	}
	return err
}

// Create implements checkpoint.Store.
func (s *Store) Create(name string) (checkpoint.Writer, error) {
	if err := checkpoint.CheckName(name); err != nil {
		return nil, err
	}
	return s.bucket.Create(name)
}

// CreateIfAbsent implements checkpoint.Store.
func (s *Store) CreateIfAbsent(name string, data []byte) error {
	if err := checkpoint.CheckName(name); err != nil {
		return err
	}
	return storeError(name, s.bucket.CreateIfAbsent(name, data))
}

// Open implements checkpoint.Store.
func (s *Store) Open(name string) (checkpoint.File, error) {
	if err := checkpoint.CheckName(name); err != nil {
		return nil, err
	}
	f, err := s.bucket.Open(name)
	if err != nil {
		return nil, storeError(name, err)
	}
	info, err := f.Stat()
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return blob{f, name, info.Size()}, nil
}

type blob struct {
	filesystem.File
	name string
	size int64
}

func (b blob) Size() int64 { return b.size }

func (b blob) ReadAt(p []byte, off int64) (int, error) {
	n, err := b.File.ReadAt(p, off)
	return n, storeError(b.name, err)
}

// List implements checkpoint.Store. Objects that no Store names so are left out.
func (s *Store) List(dir string) ([]checkpoint.Info, error) {
	if err := checkDir(dir); err != nil {
		return nil, err
	}
	var infos []checkpoint.Info
	err := s.bucket.Walk(dir, func(string) bool { return true }, func(name string, info fs.FileInfo) error {
		if checkpoint.CheckName(name) == nil {
			infos = append(infos, checkpoint.Info{Name: path.Join(dir, name), Size: info.Size()})
		}
		if len(infos) > maxListed {
			return fmt.Errorf("store: list %q in %s: it has more than %d files: give the checkpoints a prefix of their own", dir, s.URL(), maxListed)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	slices.SortFunc(infos, func(a, b checkpoint.Info) int { return strings.Compare(a.Name, b.Name) })
	return infos, nil
}

// Delete implements checkpoint.Store.
func (s *Store) Delete(name string) error {
	if err := checkpoint.CheckName(name); err != nil {
		return err
	}
	return s.bucket.Delete(name)
}

// DeleteAll implements checkpoint.Store. Uploads under way below dir are aborted.
func (s *Store) DeleteAll(dir string) error {
	if err := checkpoint.CheckName(dir); err != nil {
		return err
	}
	return s.bucket.DeleteAll(dir)
}

// Copy implements checkpoint.Copier, within the server.
func (s *Store) Copy(from, to string) error {
	if err := errors.Join(checkpoint.CheckName(from), checkpoint.CheckName(to)); err != nil {
		return err
	}
	return storeError(from, s.bucket.Copy(from, to))
}

// AbortUploads aborts the multipart uploads under dir that were never ended, and returns how many there were. Call it when nobody
// writes there: before the first attempt of a job that is recovered.
func (s *Store) AbortUploads(dir string) (int, error) { return s.AbortUploadsIf(dir, nil) }

// AbortUploadsIf is AbortUploads for those that over reports true of. It gets their names within dir; nil is true of all.
func (s *Store) AbortUploadsIf(dir string, over func(name string) bool) (int, error) {
	if err := checkDir(dir); err != nil {
		return 0, err
	}
	return s.bucket.AbortUploadsIf(dir, over)
}

var chkSegment = regexp.MustCompile(`^chk-[1-9][0-9]{0,18}$`)

// SplitPath takes the URL of a job's directory, or of one checkpoint in it, apart: into the URL to open as a Store, and
// the reference that checkpoint.FindRestore takes to find it there.
func SplitPath(rawURL string) (store, ref string, err error) {
	if err := checkURL(rawURL); err != nil {
		return "", "", err
	}
	trimmed := strings.TrimSuffix(rawURL, "/")
	if last := path.Base(trimmed); chkSegment.MatchString(last) && strings.Count(trimmed, "/") > 2 {
		return strings.TrimSuffix(trimmed, "/"+last), "./" + last, nil
	}
	return trimmed, ".", nil
}
