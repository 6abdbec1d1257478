package files

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/filesystem/s3"
)

const bucketScheme = "s3://"

// Canonical is a path or URL as sources and sinks name it: file:///a is /a, and s3a://, s3p:// and s3n:// are s3://.
func Canonical(name string) string {
	if rest, ok := strings.CutPrefix(name, "file:/"); ok {
		return "/" + strings.TrimLeft(rest, "/")
	}
	if scheme, rest, ok := strings.Cut(name, "://"); ok && slices.Contains([]string{"s3a", "s3p", "s3n"}, scheme) {
		return bucketScheme + rest
	}
	return name
}

func inBucket(name string) bool { return strings.HasPrefix(name, bucketScheme) }

// systemOf is the file system that has name.
func systemOf(name string) (filesystem.FS, error) {
	scheme, _, ok := strings.Cut(name, "://")
	if !ok || strings.Contains(scheme, "/") {
		return filesystem.Disk{}, nil
	}
	if !inBucket(name) {
		return nil, fmt.Errorf("files: there is no file system %s://; give a path that all nodes have, or s3://bucket/prefix", scheme)
	}
	bucket, err := s3.For(name)
	if err != nil {
		return nil, fmt.Errorf("files: %w", err)
	}
	return bucket, nil
}

// join is filepath.Join for URLs too.
func join(dir, name string) string {
	switch {
	case name == "":
		return dir
	case inBucket(dir):
		return strings.TrimSuffix(dir, "/") + "/" + name
	}
	return filepath.Join(dir, name)
}

// putFile writes a small file, over an older one of that name.
func putFile(in filesystem.FS, name, text string) error {
	w, err := in.Create(name)
	if err != nil {
		return err
	}
	defer w.Abort()
	if _, err := io.WriteString(w, text); err != nil {
		return err
	}
	return w.Commit()
}
