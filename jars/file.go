package jars

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/weirstream/weir/connectors"
)

// File is a file of the client that the nodes need, and find by its digest.
type File struct {
	Path   string `json:"path"`
	Digest string `json:"sha256"`
	Size   int64  `json:"size"`
	// Secret is the key of an encrypted file, in hex. It is in a parameter of the job, where this name gets it the
	// protection of a password.
	Secret string `json:"secret,omitempty"`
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

// secretBytes is the size of a key of AES-256.
const secretBytes = 32

// keyStream needs no nonce, because a key encrypts only one file. The file's digest protects it against changes.
func keyStream(secret string) (cipher.Stream, error) {
	key, err := hex.DecodeString(secret)
	if err != nil || len(key) != secretBytes {
		return nil, connectors.Permanent(errors.New("the plan of the jar lacks the key of its operators: submit the jar again"))
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewCTR(block, make([]byte, aes.BlockSize)), nil
}

// encrypted returns a copy of f under a new key: in memory if f is, and otherwise beside it.
func (f File) encrypted() (result File, err error) {
	key := make([]byte, secretBytes)
	_, _ = rand.Read(key) // it never fails
	f.Secret = hex.EncodeToString(key)
	if f.Content != nil {
		var content bytes.Buffer
		err = f.copyTo(nil, &content)
		result = fileOf(f.Path, content.Bytes())
	} else {
		path, failed := f.local(nil, f.Path+".encrypted")
		if failed != nil {
			return result, failed
		}
		result, err = newFile(path)
	}
	result.Secret = f.Secret
	return result, err
}

// local returns a path with the plain content on this machine: the file's own if that will do, and otherwise to.
func (f File) local(fetch fetcher, to string) (string, error) {
	if fetch == nil && f.Content == nil && f.Secret == "" {
		return f.Path, nil
	}
	out, err := os.OpenFile(to, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return "", err
	}
	if err := errors.Join(f.copyTo(fetch, out), out.Close()); err != nil {
		return "", fmt.Errorf("copy the job's file %s: %w", filepath.Base(f.Path), err)
	}
	return to, nil
}

// copyTo applies the key stream of Secret, which both encrypts and decrypts.
func (f File) copyTo(fetch fetcher, out io.Writer) error {
	if f.Secret != "" {
		stream, err := keyStream(f.Secret)
		if err != nil {
			return err
		}
		out = cipher.StreamWriter{S: stream, W: out}
	}
	if f.Content != nil {
		_, err := out.Write(f.Content)
		return err
	}
	if fetch != nil {
		return fetch(f.Digest, f.Size, out)
	}
	in, err := os.Open(f.Path)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, in.Close())
}
