package confine

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// maxLinks is how many symbolic links Linux follows in one path.
const maxLinks = 40

// walk resolves path as the system does. parents are the file and the directories that really contain it, as far as they exist.
// passed also has the directories that were left again, such as /proc, whose links cannot be trusted.
func walk(path string) (parents, passed []fs.FileInfo, err error) {
	if !filepath.IsAbs(path) {
		dir, err := os.Getwd()
		if err != nil {
			return nil, nil, err
		}
		path = dir + string(filepath.Separator) + path
	}
	at, rest := splitRoot(path)
	root, err := os.Stat(at)
	if err != nil {
		return nil, nil, err
	}
	parents = []fs.FileInfo{root} // nil for a name that does not exist
	for links := 0; len(rest) > 0; {
		name := rest[0]
		if rest = rest[1:]; name == "" || name == "." {
			continue
		}
		if name == ".." {
			at, parents = filepath.Dir(at), parents[:max(1, len(parents)-1)]
			continue
		}
		next := filepath.Join(at, name)
		info, err := os.Lstat(next)
		switch {
		case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ENOTDIR):
			at, parents = next, append(parents, nil)
		case err != nil:
			return nil, passed, err
		case info.Mode()&fs.ModeSymlink == 0:
			at, parents, passed = next, append(parents, info), append(passed, info)
		default:
			target, err := os.Readlink(next)
			if links++; err != nil || links > maxLinks {
				return nil, passed, errors.New("its symbolic links cannot be followed")
			}
			from, names := splitRoot(target)
			if rest = append(names, rest...); filepath.IsAbs(target) {
				at, parents = from, parents[:1]
			}
		}
	}
	return parents, passed, nil
}

func splitRoot(path string) (root string, names []string) {
	volume := filepath.VolumeName(path)
	return volume + string(filepath.Separator), strings.Split(filepath.ToSlash(path[len(volume):]), "/")
}
