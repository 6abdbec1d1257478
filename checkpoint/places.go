package checkpoint

import (
	"errors"
	"fmt"
	"io"
	"path"
	"path/filepath"
	"strings"
	"sync"

	"github.com/weirstream/weir/filesystem"
)

// maxBuckets bounds the stores that Places keeps open beside its home: people use one or two for savepoints.
const maxBuckets = 16

// maxOutside bounds the files that are listed in a directory outside the home store: a directory with more is not one of
// checkpoints, and was not meant.
const maxOutside = 100_000

// Places is the store of a job's checkpoints, its home, and all other places that savepoints are written to and read from.
// A name that is an absolute path is a file of this machine, or of a file system that it mounts; a URL is a file of
// the file system of its scheme; all others are names in the home store.
type Places struct {
	home Store
	at   string // where the home store is, for Place
	open func(bucket string) (Store, error)

	// guards buckets
	mu      sync.Mutex
	buckets map[string]Store
}

var (
	_ Store  = (*Places)(nil)
	_ Copier = (*Places)(nil)
)

// NewPlaces makes a Places of the store home, which is at a path or URL. open opens a scheme://authority, and makes no
// request; any goroutine calls it.
func NewPlaces(home Store, at string, open func(bucket string) (Store, error)) *Places {
	return &Places{home: home, at: strings.TrimSuffix(at, "/"), open: open, buckets: map[string]Store{}}
}

// Outside reports whether a name is of a place outside the home store.
func Outside(name string) bool { return strings.HasPrefix(name, "/") || strings.Contains(name, "://") }

// Place makes the name for Store of what a person calls a directory: the same for a name in the home store, however it was
// said.
func (p *Places) Place(said string) (string, error) {
	name := said
	if file, ok := strings.CutPrefix(name, "file://"); ok {
		if name = "/" + strings.TrimLeft(file, "/"); file == "" || file[0] != '/' {
			return "", fmt.Errorf("%q names a machine: write file:///path, or the path alone", said)
		}
	}
	if in, ok := strings.CutPrefix(name, p.at+"/"); ok && CheckName(strings.Trim(in, "/")) == nil {
		return strings.Trim(in, "/"), nil
	}
	switch {
	case strings.HasPrefix(name, "/"):
		return path.Clean(name), nil
	case strings.Contains(name, "://"):
		root, in := filesystem.SplitURL(filesystem.Canonical(name))
		if _, err := p.bucket(root); err != nil {
			if _, unknown := filesystem.SchemeOf(root); unknown != nil {
				err = fmt.Errorf("%q: only directories, as /path, and buckets or file systems of a known scheme can be used: %w", said, err)
			}
			return "", err
		}
		if in = strings.TrimRight(in, "/"); in != "" {
			return root + "/" + in, nil
		}
		return root, nil
	}
	return strings.TrimSuffix(name, "/"), nil
}

// Probe finds out, by writing a small blob into dir and deleting it, whether that can be written. Nobody else may use probe
// as a name meanwhile.
func (p *Places) Probe(dir, probe string) error {
	name := join(dir, probe)
	if err := p.CreateIfAbsent(name, []byte("weir")); err != nil {
		return err
	}
	return p.Delete(name)
}

// split finds the store that a name is in, and what it is called there. For a file the store is its directory.
func (p *Places) split(name string) (Store, string, error) {
	if !Outside(name) {
		return p.home, name, nil
	}
	if filesystem.IsURL(name) {
		root, in := filesystem.SplitURL(name)
		s, err := p.bucket(root)
		return s, in, err
	}
	if !filepath.IsAbs(name) || path.Clean(name) != name || name == "/" {
		return nil, "", fmt.Errorf("store: name %q: give an absolute path, or a URL", name)
	}
	return dirAt(filepath.Dir(name)), filepath.Base(name), nil
}

func (p *Places) bucket(url string) (Store, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.buckets[url]; s != nil {
		return s, nil
	}
	s, err := p.open(url)
	if err == nil && len(p.buckets) < maxBuckets {
		p.buckets[url] = s
	}
	return s, err
}

// outside adds to an error where that was, and what a path has to be.
func outside(name string, err error) error {
	if err == nil || !Outside(name) {
		return err
	}
	if strings.HasPrefix(name, "/") && errors.Is(err, ErrNotFound) {
		return fmt.Errorf("%s %w on this node: outside the checkpoint store, use a directory that all nodes have under one path", name, ErrNotFound)
	}
	return fmt.Errorf("%s: %w", name, err)
}

// Create implements Store.
func (p *Places) Create(name string) (Writer, error) {
	s, in, err := p.split(name)
	if err != nil {
		return nil, err
	}
	w, err := s.Create(in)
	return w, outside(name, err)
}

// CreateIfAbsent implements Store.
func (p *Places) CreateIfAbsent(name string, data []byte) error {
	s, in, err := p.split(name)
	if err != nil {
		return err
	}
	return outside(name, s.CreateIfAbsent(in, data))
}

// Open implements Store.
func (p *Places) Open(name string) (File, error) {
	s, in, err := p.split(name)
	if err != nil {
		return nil, err
	}
	f, err := s.Open(in)
	return f, outside(name, err)
}

// List implements Store.
func (p *Places) List(dir string) ([]Info, error) {
	if !Outside(dir) {
		return p.home.List(dir)
	}
	s, in, err := p.split(dir)
	if err != nil {
		return nil, err
	}
	prefix := strings.TrimSuffix(dir, in)
	if _, file := s.(*Dir); file {
		d := dirAt(dir)
		s, in, prefix, d.limit = d, "", dir+"/", maxOutside
	} else if in == "" {
		prefix = dir + "/"
	}
	infos, err := s.List(in)
	for i := range infos {
		infos[i].Name = prefix + infos[i].Name
	}
	return infos, outside(dir, err)
}

// Delete implements Store.
func (p *Places) Delete(name string) error {
	s, in, err := p.split(name)
	if err != nil {
		return err
	}
	return outside(name, s.Delete(in))
}

// DeleteAll implements Store.
func (p *Places) DeleteAll(dir string) error {
	s, in, err := p.split(dir)
	if err != nil {
		return err
	}
	return outside(dir, s.DeleteAll(in))
}

// Copy implements Copier within one store; between two the error is errors.ErrUnsupported.
func (p *Places) Copy(from, to string) error {
	s, source, err := p.split(from)
	if err != nil {
		return err
	}
	other, name, err := p.split(to)
	if err != nil {
		return err
	}
	if c, ok := s.(Copier); ok && s == other {
		return c.Copy(source, name)
	}
	return fmt.Errorf("store: copy %s to %s: %w", from, to, errors.ErrUnsupported)
}

// Close closes the other places' stores, not the home.
func (p *Places) Close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	var errs []error
	for _, s := range p.buckets {
		if c, ok := s.(io.Closer); ok {
			errs = append(errs, c.Close())
		}
	}
	clear(p.buckets)
	return errors.Join(errs...)
}

// checkPlace is CheckName for directories that may be outside.
func checkPlace(dir string) error {
	if !Outside(dir) {
		return CheckName(dir)
	}
	if len(dir) > MaxName {
		return fmt.Errorf("store: name %q has %d bytes: at most %d are allowed", dir, len(dir), MaxName)
	}
	return nil
}
