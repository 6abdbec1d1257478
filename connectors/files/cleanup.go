package files

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors"
)

// savedNote, followed by an owner, names the empty object which says that a savepoint needs the owner's uploads.
const savedNote = ".saved-"

// CleanUp implements connectors.Cleaner for buckets. On a disk, older savepoints may need hidden parts as well (I6).
func (s *sink[T]) CleanUp() connectors.CleanUp {
	if !inBucket(s.dir) {
		return nil
	}
	return s.abortUploads
}

// abortUploads completes the uploads of a run's last checkpoint, and aborts those that no savepoint has.
func (s *sink[T]) abortUploads(ctx context.Context, w connectors.WriterContext, r connectors.Remains) error {
	in, err := systemOf(s.dir)
	if err != nil {
		return err
	}
	owner := ownerOf(w)
	if len(r.Checkpoint.States) > 0 { // the run may have had another job id
		state, err := decodeWriterState(r.Checkpoint.States[0])
		if err != nil {
			return err
		}
		owner = state.next.owner
	}
	needed := map[string]bool{}
	for _, b := range slices.Concat(r.Checkpoint.Committables, r.Saved) {
		k, err := decodeCommittable(b)
		if err != nil {
			return err
		}
		if k.action == publish {
			needed[k.part.stem()] = true
		}
	}
	note := join(s.dir, savedNote+owner)
	if r.Resumed {
		if _, err := in.Stat(note); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	} else {
		if len(r.Saved) > 0 {
			err = putFile(in, note, "")
		}
		err = errors.Join(err, s.committer(w, in).Commit(ctx, r.Checkpoint.Committables))
	}
	return errors.Join(err, in.Sweep(s.dir, s.options.mayHaveParts, func(name string) bool {
		p, ok := parsePart("", path.Base(name))
		return ok && p.owner == owner && p.attempt < w.Attempt && !needed[p.stem()]
	}))
}

// mayHaveParts reports whether the sink can have written to a folder of this name.
func (o *sinkOptions) mayHaveParts(folder string) bool {
	return o.hasFolders() && !strings.HasPrefix(folder, ".")
}
