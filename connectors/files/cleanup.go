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
	needed, err := toPublish(slices.Concat(r.Checkpoint.Committables, r.Saved))
	if err != nil {
		return err
	}
	note := join(s.dir, savedNote+owner)
	if r.Resumed {
		if _, err := in.Stat(note); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	} else {
		if len(r.Saved) > 0 {
			err = putFile(in, note, "")
		} else if _, absent := in.Stat(note); absent == nil { // the savepoint has become the checkpoint
			err = in.Delete(note)
		}
		err = errors.Join(err, s.committer(w, in).Commit(ctx, r.Checkpoint.Committables))
	}
	return errors.Join(err, in.Sweep(s.dir, s.options.mayHaveParts, func(name string) bool {
		p, ok := parsePart("", path.Base(name))
		_, keep := needed[p.stem()]
		return ok && p.owner == owner && p.attempt < w.Attempt && !keep
	}))
}

// Leftovers lists the open uploads of a sink whose job has no running process. r is the state of all the sink's
// subtasks in the job's latest checkpoint. The list is empty unless r belongs to a sink of this package that writes to
// a bucket.
func Leftovers(r connectors.Recovery) (all []connectors.Leftover, err error) {
	next, ok := nextPart(r)
	if !ok || !inBucket(next.dir) {
		return nil, nil
	}
	in, err := systemOf(next.dir)
	if err != nil {
		return nil, err
	}
	needed, err := toPublish(r.Committables)
	if err != nil {
		return nil, err
	}
	err = in.Sweep(next.dir, func(string) bool { return true }, func(name string) bool {
		final := join(next.dir, name)
		k, commit := needed[path.Base(name)]
		if p, ok := parsePart("", path.Base(name)); commit || ok && p.owner == next.owner {
			all = append(all, connectors.Leftover{Name: "upload " + final, Commit: commit, End: func(context.Context) error {
				if commit {
					return in.Publish(k.part.final(), k.size, []byte(k.receipt))
				}
				return in.Discard(final)
			}})
		}
		return false
	})
	return all, err
}

// nextPart has the directory and the owner of a sink. ok is false for the state of another kind of sink.
func nextPart(r connectors.Recovery) (next part, ok bool) {
	if len(r.States) == 0 {
		return part{}, false
	}
	state, err := decodeWriterState(r.States[0])
	return state.next, err == nil
}

// toPublish has the committables that make a part visible, by the name of the part.
func toPublish(committables [][]byte) (map[string]committable, error) {
	all := map[string]committable{}
	for _, b := range committables {
		k, err := decodeCommittable(b)
		if err != nil {
			return nil, err
		}
		if k.action == publish {
			all[k.part.stem()] = k
		}
	}
	return all, nil
}

// mayHaveParts reports whether the sink can have written to a folder of this name.
func (o *sinkOptions) mayHaveParts(folder string) bool {
	return o.hasFolders() && !strings.HasPrefix(folder, ".")
}
