package checkpoint

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"testing"

	"github.com/weirstream/weir/filesystem"
)

// mountFS is a fake remote file system: mount://host/a is /a of the disk. It has no optional abilities.
type mountFS struct {
	filesystem.FS
	overwrites bool // its CreateIfAbsent is not conditional
}

func onDisk(url string) string {
	_, in := filesystem.SplitURL(url)
	return "/" + in
}

func (m mountFS) Open(name string) (filesystem.File, error)     { return m.FS.Open(onDisk(name)) }
func (m mountFS) Create(name string) (filesystem.Writer, error) { return m.FS.Create(onDisk(name)) }
func (m mountFS) Delete(name string) error                      { return m.FS.Delete(onDisk(name)) }

func (m mountFS) CreateIfAbsent(name string, data []byte) error {
	if m.overwrites {
		return os.WriteFile(onDisk(name), data, 0o666)
	}
	return m.FS.CreateIfAbsent(onDisk(name), data)
}

func (m mountFS) Walk(dir string, enter func(string) bool, visit func(string, fs.FileInfo) error) error {
	return m.FS.Walk(onDisk(dir), enter, visit)
}

func init() {
	open := func(url string) (filesystem.FS, error) {
		return mountFS{filesystem.Disk{}, strings.HasPrefix(url, "mount://careless")}, nil
	}
	filesystem.Register(filesystem.Scheme{Name: "mount", Aliases: []string{"mnt"}, Example: "mount://host/path", Open: open})
	for range 2 {
		filesystem.Register(filesystem.Scheme{Name: "twin", Example: "twin://", Open: open})
	}
}

func TestStoreAtRegisteredScheme(t *testing.T) {
	for _, root := range []string{"mount://host", "mount://"} {
		dir := t.TempDir()
		home, err := OpenURL(root+dir+"/home/", nil)
		if err != nil {
			t.Fatal(err)
		}
		if err := home.Check(); err != nil || list(t, home, "") != "" {
			t.Fatal(err, list(t, home, ""))
		}
		p := NewPlaces(home, home.URL(), func(url string) (Store, error) { return OpenURL(url, nil) })
		saved, err := p.Place(strings.Replace(root, "mount", "mnt", 1) + dir + "/saved/")
		if err != nil || saved != root+dir+"/saved" {
			t.Fatal(saved, err)
		}
		put(t, p, "job/chk-1/a", "one")
		put(t, p, saved+"/deep/b", "two")
		if data, err := os.ReadFile(dir + "/home/job/chk-1/a"); string(data) != "one" || get(t, p, saved+"/deep/b") != "two" {
			t.Error(string(data), err)
		}
		if infos, err := p.List(saved); len(infos) != 1 || infos[0].Name != saved+"/deep/b" {
			t.Error(infos, err)
		}
		if err := p.Copy("job/chk-1/a", "job/chk-2/a"); !errors.Is(err, errors.ErrUnsupported) {
			t.Errorf("the caller is not told to copy the bytes itself: %v", err)
		}
		if err := errors.Join(p.DeleteAll(saved), p.DeleteAll("job")); err != nil {
			t.Fatal(err)
		}
		for _, gone := range []string{"/saved", "/home/job"} {
			if _, err := os.Stat(dir + gone); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("%s is left: %v", gone, err)
			}
		}
	}
}

func TestSchemesThatAreRefused(t *testing.T) {
	for url, want := range map[string]string{
		"nofs://a/b":                     "there is no file system nofs://; give a path that all nodes have, or mount://host/path",
		"twin://a/b":                     "2 file systems are named 'twin'",
		"mount://host/a/../b":            "its prefix",
		"mount://careless" + t.TempDir(): "overwrites a file",
	} {
		s, err := OpenURL(url, nil)
		if err == nil {
			err = s.Check()
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", url, err, want)
		}
	}
}
