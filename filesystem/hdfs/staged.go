package hdfs

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"

	dfs "github.com/colinmarc/hdfs/v2"

	"github.com/weirstream/weir/filesystem"
)

// stagedURL is the hidden file in which url is staged. Hive, Spark and Flink skip names that begin with a dot.
func stagedURL(url string) string {
	return sibling(url, func(base string) string { return "." + base + filesystem.InProgress })
}

// Stage implements filesystem.Stager.
func (c *Cluster) Stage(url string) (filesystem.Staged, error) {
	o, err := c.create(stagedURL(url))
	if err != nil {
		return nil, err
	}
	return staged{o}, nil
}

type staged struct{ *output }

func (s staged) Sync(int) ([]byte, error) { return nil, s.sync() }
func (s staged) Finish() ([]byte, error)  { return nil, s.finish() }

func (s staged) Close() error {
	s.release()
	return nil
}

// Recover implements filesystem.Stager. The file may still be open, and its writer alive: a job that starts from a savepoint must not
// disturb the job that took it. So the lease is recovered only if the last block cannot be read, as after a DataNode's restart.
func (c *Cluster) Recover(url string, _ []byte) (io.ReadCloser, error) {
	url = stagedURL(url)
	err := c.do("recover", url, func(client *dfs.Client, name string) error {
		r, err := client.Open(name)
		if err != nil {
			return err
		}
		defer func() { _ = r.Close() }()
		if _, err = r.ReadAt(make([]byte, 1), max(0, r.Stat().Size()-1)); err == nil || r.Stat().Size() == 0 {
			return nil
		}
		_, leaseErr := client.RecoverLease(name)
		return cmp.Or(leaseErr, fmt.Errorf("its last block is being recovered: %v", err))
	})
	if err != nil {
		return nil, err
	}
	f, err := c.Open(url)
	if err != nil {
		return nil, err
	}
	return struct {
		io.Reader
		io.Closer
	}{io.NewSectionReader(f, 0, f.(*file).info.Size()), f}, nil
}

// Publish implements filesystem.Stager. Between the check and the rename, only another publisher of the same file can create the name.
func (c *Cluster) Publish(url string, size int64, _ []byte) error {
	from := stagedURL(url)
	info, err := c.Stat(from)
	if err == nil && info.Size() != size {
		return fmt.Errorf("%s has %d bytes, but %d were prepared: another program changed it", from, info.Size(), size)
	}
	if err == nil {
		err = c.rename(from, url, absent)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return filesystem.Published(c, url, size)
	case errors.Is(err, fs.ErrExist):
		return fmt.Errorf("%s exists and is another file; move it away and the commit continues", url)
	}
	return err
}

// Discard implements filesystem.Stager.
func (c *Cluster) Discard(url string) error { return c.Delete(stagedURL(url)) }

// Sweep implements filesystem.Stager.
func (c *Cluster) Sweep(dir string, enter, abandoned func(string) bool) error {
	return c.Walk(dir, enter, func(name string, info fs.FileInfo) error {
		stem, hidden := strings.CutPrefix(info.Name(), ".")
		if stem, staged := strings.CutSuffix(stem, filesystem.InProgress); hidden && staged && abandoned(path.Join(path.Dir(name), stem)) {
			return c.Delete(strings.TrimSuffix(dir, "/") + "/" + name)
		}
		return nil
	})
}
