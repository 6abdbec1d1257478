package secretref

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/weirstream/weir/internal/confine"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/internal/vault"
)

// maxFile is in bytes, and fits a private key with its certificates.
const maxFile = 64 << 10

var (
	server atomic.Pointer[vault.Config]
	// lastRead has the latest value from Vault for each server and path, so that running jobs can restart during an outage.
	lastRead sync.Map
)

// UseVault sets the Vault server of this process. Until it is called, the environment names the server.
func UseVault(c vault.Config) { server.Store(&c) }

// Resolve returns the value of a user's reference. It refuses the node's own files.
func Resolve(reference string) (string, error) { return resolve(reference, confine.CheckSecret) }

// ResolveSetting returns the value of a reference in a setting.
func ResolveSetting(reference string) (string, error) {
	return resolve(reference, func(string) error { return nil })
}

func resolve(reference string, allowFile func(path string) error) (value string, err error) {
	name := secret.NameOf(reference)
	switch provider, where, _ := strings.Cut(name, ":"); provider {
	case "env":
		if value = os.Getenv(where); value == "" {
			err = errors.New("the variable is not set, or is empty; a job on a cluster reads it from the environment of each node")
		}
	case "file":
		value, err = fromFile(where, allowFile)
	default:
		value, err = fromVault(where)
	}
	if err == nil && value == "" {
		err = errors.New("it is empty")
	}
	if err != nil {
		return "", fmt.Errorf("cannot resolve the secret %s: %w", name, err)
	}
	secret.Learn("password", value)
	return value, nil
}

// fromFile takes only clean paths, so that a policy on a directory holds.
func fromFile(path string, allow func(path string) error) (string, error) {
	if !filepath.IsAbs(path) || filepath.Clean(path) != path {
		return "", errors.New("the path must be absolute, without . or .. and without repeated slashes")
	}
	if err := allow(path); err != nil {
		return "", err
	}
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() { // opening a pipe would block
		return "", errors.New("it is not a regular file")
	}
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer func() { _ = f.Close() }() // it was only read
	text, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if len(text) > maxFile {
		return "", fmt.Errorf("the file is larger than %d bytes", maxFile)
	}
	return strings.TrimRight(string(text), "\r\n"), err
}

// fromVault reads a field from version 1 or 2 of the key-value engine.
func fromVault(where string) (string, error) {
	path, field, _ := strings.Cut(where, "#")
	if field == "" {
		return "", errors.New("write it as ${vault:PATH#FIELD}, for example ${vault:secret/data/db#password}")
	}
	var c vault.Config
	if set := server.Load(); set != nil {
		c = *set
	}
	var fields map[string]json.RawMessage
	key := [2]string{c.Address, where}
	err := c.Call(path, nil, &fields)
	if last, known := lastRead.Load(key); known && errors.Is(err, vault.ErrUnavailable) {
		return last.(string), nil
	}
	if lastRead.Delete(key); err != nil {
		return "", err
	}
	var inner map[string]json.RawMessage
	if fields["metadata"] != nil && json.Unmarshal(fields["data"], &inner) == nil {
		fields = inner
	}
	var value string
	if fields[field] == nil {
		return "", fmt.Errorf("it has no field %q", field)
	} else if json.Unmarshal(fields[field], &value) != nil {
		return "", fmt.Errorf("its field %q is not a string", field)
	}
	lastRead.Store(key, value)
	return value, nil
}
