package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/filesystem"
)

// This file keeps a watching source from trusting an empty or failed listing (I9). If a mount vanishes and returns, its
// files must not be read again as new ones. So the enumerator remembers the files that it has taken, which means
// divided into splits, for a while after they vanish. It recognizes a returning file by its print: a hash of its first
// and last bytes.

// Times are counted in listings, which are about a second apart.
const (
	// rememberListings is how long a missing file is remembered, while the listings have other files.
	rememberListings = 3600
	// spareMissing is how many missing files are remembered beyond the size of the largest listing.
	spareMissing = 10_000
	// maxFailedListings is how many listings in a row may fail before the job does.
	maxFailedListings = 60
	// warnListings is the least time between two warnings of one kind: a folder whose files are removed once they are read is often empty.
	warnListings = 600
)

// missingFile is a taken file that the listings no longer have.
type missingFile struct {
	taken
	since int64 // the listing that first lacked it
}

// missingFiles is a watching enumerator's record of vanished files and failed listings.
type missingFiles struct {
	files   map[string]missingFile
	now     int64 // the number of listings so far, over all restores
	largest int   // the most files that a listing has had

	lastEmpty int64        // when a listing was last empty or failed
	failures  int          // of listings, in a row
	log       *slog.Logger // may be nil

	nextWarn map[string]int64 // by message, when it may be logged again
}

// SetLog implements connectors.LogSetter.
func (e *enumerator) SetLog(log *slog.Logger) {
	e.missing.log, e.missing.nextWarn = log, map[string]int64{}
}

func (mf *missingFiles) warn(msg string, args ...any) {
	if mf.log != nil && mf.now >= mf.nextWarn[msg] {
		mf.nextWarn[msg] = mf.now + warnListings
		mf.log.Warn(msg, args...)
	}
}

// tolerates reports whether the source waits after a failed listing. The first listing must succeed: its path may be mistyped.
func (e *enumerator) tolerates(ctx context.Context, err error) bool {
	mf := &e.missing
	if !e.options.watch || e.taken == nil || ctx.Err() != nil || connectors.IsPermanent(err) || mf.failures >= maxFailedListings {
		return false
	}
	mf.failures++
	mf.lastEmpty, e.pause = mf.now, 0
	mf.warn("a watched path cannot be listed: the source keeps trying for a minute", "path", e.path, "error", err)
	return true
}

// update records a successful listing of path with n files. gone are the taken files that have vanished since the
// previous listing, and present are those that exist. It forgets the files that have returned or been missing for long,
// and then the oldest beyond the limit.
func (mf *missingFiles) update(path string, n int, gone, present map[string]taken) {
	if mf.files == nil {
		mf.files = map[string]missingFile{}
	}
	mf.failures, mf.largest = 0, max(mf.largest, n)
	for name, t := range gone {
		t.last, t.still, t.info = look{}, 0, nil
		mf.files[name] = missingFile{t, mf.now}
	}
	if n == 0 {
		mf.lastEmpty = mf.now
	}
	if n == 0 && len(gone) > 0 {
		mf.warn("all files of a watched path have vanished: check its mount; files that return unchanged are not read again",
			"path", path, "files", len(gone))
	}
	maps.DeleteFunc(mf.files, func(name string, m missingFile) bool {
		_, back := present[name]
		return back || mf.now-max(m.since, mf.lastEmpty) > rememberListings
	})
	excess := len(mf.files) - mf.largest - spareMissing
	if excess <= 0 {
		return
	}
	oldest := slices.SortedFunc(maps.Keys(mf.files), func(x, y string) int {
		return cmp.Or(cmp.Compare(mf.files[x].since, mf.files[y].since), cmp.Compare(x, y))
	})
	for _, name := range oldest[:excess] {
		delete(mf.files, name)
	}
}

// returned reports whether f is the missing file of its name, possibly with more lines.
func (mf *missingFiles) returned(f found) (t taken, same bool, err error) {
	m, known := mf.files[f.name]
	if !known {
		return t, false, nil
	}
	t, size := m.taken, f.info.Size()
	length, print := t.size, t.print
	if t.size == wasWhole {
		length, print = size, t.content
	}
	_, versioned := f.info.(filesystem.Versioned)
	switch {
	case t.size == wasWhole && print == 0: // an earlier release has read it, and recorded only its name
		return t, true, nil
	case length == 0 || size < length:
		return t, false, nil
	case !versioned && size == length && size > 2*printSize && t.modified != 0 && t.modified != modifiedOf(f):
		return t, false, nil // the print does not cover its middle
	}
	now, err := f.print(length)
	return t, now == print, err
}

// modifiedOf is the time of a file's last change in seconds, which all file systems keep.
func modifiedOf(f found) int64 { return f.info.ModTime().Unix() }

// errFound ends a search at its first file.
var errFound = errors.New("a file was found")

// checkVanished fails if the watched path has no files at all. Then a split's missing file may well return, and must not be skipped.
func (r *reader[T]) checkVanished(why error) error {
	in, err := systemOf(r.path)
	if err != nil {
		return err
	}
	f := &finder{ctx: context.Background(), fs: in, path: r.path, options: &r.options, untilFirst: true}
	if err := f.search(); errors.Is(err, errFound) || len(f.all) > 0 {
		return nil
	}
	return fmt.Errorf("%w, and %s has no other file: check its mount; if the files were deleted on purpose, the source skips them as "+
		"soon as a new one is there", why, r.path)
}
