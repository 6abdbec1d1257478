package jars

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// File is a file of the client that the nodes need, and find by its digest.
type File struct {
	Path   string `json:"path"`
	Digest string `json:"sha256"`
	Size   int64  `json:"size"`
	// Content replaces the file at Path in this process, unless it is nil.
	Content []byte `json:"-"`
}

func newFile(path string) (f File, err error) {
	if f.Path, err = filepath.Abs(path); err != nil {
		return f, err
	}
	in, err := os.Open(path)
	if err != nil {
		return f, err
	}
	sum := sha256.New()
	f.Size, err = io.Copy(sum, in)
	f.Digest = hex.EncodeToString(sum.Sum(nil))
	return f, errors.Join(err, in.Close())
}

func fileOf(name string, content []byte) File {
	return File{Path: name, Digest: fmt.Sprintf("%x", sha256.Sum256(content)), Size: int64(len(content)), Content: content}
}

func (f File) valid() bool {
	sum, err := hex.DecodeString(f.Digest)
	return err == nil && len(sum) == sha256.Size && f.Size > 0
}

// local returns a path of the file on this machine: its own outside a cluster, and otherwise to, where it is copied.
func (f File) local(fetch fetcher, to string) (string, error) {
	if f.Content != nil {
		return to, os.WriteFile(to, f.Content, 0o600)
	}
	if fetch == nil {
		return f.Path, nil
	}
	out, err := os.OpenFile(to, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return "", err
	}
	if err := errors.Join(fetch(f.Digest, f.Size, out), out.Close()); err != nil {
		return "", fmt.Errorf("fetch the uploaded file %s: %w", filepath.Base(f.Path), err)
	}
	return to, nil
}
