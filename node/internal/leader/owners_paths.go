package leader

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/weirstream/weir/checkpoint"
)

// canonical returns one name for all spellings of a directory, because a path may lead into the store at root through links.
// After an error the path may be that of any directory.
func canonical(root, place string) (string, error) {
	place = strings.TrimPrefix(place, "./")
	inStore, onDisk := !checkpoint.Outside(place), filepath.IsAbs(root)
	if !filepath.IsAbs(place) && (!inStore || !onDisk) { // a bucket has no links
		return place, nil
	}
	full := place
	if inStore {
		full = filepath.Join(root, place)
	}
	resolved, err := resolveLinks(full)
	if err == nil && onDisk {
		root, err = filepath.EvalSymlinks(root)
	}
	switch in, inside := strings.CutPrefix(resolved, root+"/"); {
	case inStore && errors.Is(err, fs.ErrNotExist): // it has been deleted
	case err != nil:
		return "", fmt.Errorf("the links in %s cannot be resolved: %w", full, err)
	case inside:
		return in, nil
	case !inStore:
		return resolved, nil
	}
	return place, nil
}

// resolveLinks is filepath.EvalSymlinks for a path whose last element may have been deleted.
func resolveLinks(path string) (string, error) {
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return filepath.EvalSymlinks(path)
	}
	parent, err := filepath.EvalSymlinks(filepath.Dir(path))
	return filepath.Join(parent, filepath.Base(path)), err
}
