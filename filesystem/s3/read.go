package s3

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net/http"
	"strings"

	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/filesystem/internal/objects"
)

// maxHead bounds the bytes that Open reads. A restore opens hundreds of large files, and needs the start of none.
const maxHead = 64 << 10

// Open implements filesystem.FS. It reads the first bytes, so a small file takes one request.
func (s *Bucket) Open(name string) (filesystem.File, error) {
	c, head := s.call("open", name), make([]byte, min(s.options.ReadAhead, maxHead))
	var o objects.Object
	var request *http.Request
	if err := s.do(c, func(ctx context.Context, _ bool) (err error) {
		o, request, err = source{s}.open(ctx, c.Key, head)
		return err
	}); err != nil {
		return nil, err
	}
	reader := s.reader()
	reader.Source = rangesOf(source{s}, request)
	return reader.File(name, o, head[:min(int64(len(head)), o.Bytes)]), nil
}

// Stat implements filesystem.FS. A directory exists while there are objects in it. It hides an empty object of the same
// name, which some tools create to mark it.
func (s *Bucket) Stat(name string) (fs.FileInfo, error) {
	c := s.call("look at", name)
	var empty fs.FileInfo
	if c.Key != "" && !strings.HasSuffix(c.Key, "/") {
		switch o, err := s.reader().Object(c); {
		case err == nil && o.Bytes == 0:
			empty = o
		case !errors.Is(err, fs.ErrNotExist):
			return o, err
		}
	}
	err := s.list(c, true, func(p objects.Page) error {
		if len(p.Objects) > 0 {
			return fs.SkipAll
		}
		return nil
	})
	switch status, _ := answer(err); {
	case errors.Is(err, fs.SkipAll):
		return objects.Object{Key: name, Directory: true}, nil
	case empty != nil && (err == nil || status == http.StatusForbidden): // reading one object does not need the permission to list
		return empty, nil
	}
	return nil, cmp.Or(err, notFound(name))
}

// Walk implements filesystem.FS.
func (s *Bucket) Walk(dir string, enter func(string) bool, visit func(string, fs.FileInfo) error) error {
	prefix := s.under(dir)
	return s.list(s.call("list", dir), enter != nil, func(p objects.Page) error {
		for _, o := range p.Objects {
			if name := strings.TrimPrefix(o.Key, prefix); reached(name, enter) {
				if err := visit(name, o); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// reached reports whether name is a file whose directories are all entered. Consoles make objects whose names end in a
// slash, to show a folder.
func reached(name string, enter func(string) bool) bool {
	for {
		dir, rest, deeper := strings.Cut(name, "/")
		if !deeper {
			return name != ""
		}
		if enter == nil || !enter(dir) {
			return false
		}
		name = rest
	}
}

// list lists the directory c.Name, and if deep, all directories below it.
func (s *Bucket) list(c objects.Call, deep bool, visit func(objects.Page) error) error {
	c.Key = s.under(c.Name)
	return s.reader().List(c, !deep, visit)
}
