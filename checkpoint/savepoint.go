package checkpoint

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"

	"github.com/weirstream/weir/flow"
)

// This file has the savepoints: the coordinator's part first, then what writes them.

var errNoReason = errors.New("no reason given")

// export is a savepoint that is being written.
type export struct {
	*pending // of a savepoint beside the checkpoints; nil for one that was given up
	id       flow.CheckpointID
	dir      string
	by       flow.Time // MaxTime once given up
	requests []request
	gone     bool // given up; what comes is discarded
}

// CheckSavepointTarget returns an error unless all savepoints of a run have a valid name in target.
func CheckSavepointTarget(target, run string) error {
	if err := checkPlace(SavepointDir(target, run, math.MaxInt64)); err != nil {
		return fmt.Errorf("no savepoint can be written to %q: %w", target, err)
	}
	return nil
}

// mayExport says why a savepoint cannot be had; "" for it can, or none was asked for.
func (c *Coordinator) mayExport(r request) string {
	if r.target == "" {
		return ""
	}
	if err := CheckSavepointTarget(r.target, c.job.Run); err != nil {
		return err.Error()
	}
	if r.savepoint() {
		n := len(c.exports)
		for _, q := range c.requests {
			if q.savepoint() {
				n++
			}
		}
		if c.pending != nil && c.pending.savepoint() {
			n++
		}
		if n >= MaxSavepoints {
			return fmt.Sprintf("%d savepoints wait or are being written already: ask again when they are done", n)
		}
		return ""
	}
	other := func(q request) bool { return q.kind >= flow.Stop && q.target != "" && q.target != r.target }
	switch p := c.pending; {
	case c.state == Stopping:
		return fmt.Sprintf("the job has stopped with %v already: start it from there", c.restore)
	case p != nil && (p.kind == flow.Commit || p.kind >= flow.Stop && p.phase != collecting):
		return fmt.Sprintf("the job is about to stop with %v", p.id)
	case slices.ContainsFunc(c.requests, other), p != nil && slices.ContainsFunc(p.requests, other):
		return "the job is being stopped with a savepoint in another directory already"
	}
	return ""
}

// export goes on with a checkpoint that all have acknowledged and that is to be a savepoint. Beside the checkpoints it
// is out of the coordinator's way from here on; a job's last one has to wait for it.
func (c *Coordinator) export(p *pending, m *Manifest) {
	sp := *m
	sp.Savepoint = true
	p.dir, p.by = SavepointDir(p.target, c.job.Run, p.id), c.now.Add(c.cfg.Timeout)
	if p.savepoint() {
		c.pending = nil
		c.pauseUntil = c.now.Add(c.cfg.MinPause)
		c.exports = append(c.exports, export{pending: p, id: p.id, dir: p.dir, by: p.by, requests: p.requests})
	} else {
		p.phase, p.file = exporting, m
	}
	c.do(WriteSavepoint{Manifest: &sp, Dir: p.dir, There: p.elsewhere != ""})
}

func (c *Coordinator) onSavepoint(id flow.CheckpointID, err error) {
	if p := c.pending; p != nil && p.id == id && p.phase == exporting {
		if err != nil {
			p.phase = collecting // nothing is being written any more
			c.fail("savepoint: " + err.Error())
			return
		}
		p.phase = writing
		c.do(WriteManifest{Manifest: p.file, Savepoint: p.elsewhere})
		return
	}
	k := slices.IndexFunc(c.exports, func(x export) bool { return x.id == id })
	if k < 0 {
		c.counters.Stray++
		return
	}
	x := c.exports[k]
	c.exports = slices.Delete(c.exports, k, k+1)
	switch {
	case x.gone && err == nil:
		c.do(DiscardSavepoint{Dir: x.dir})
	case x.gone:
	case err != nil:
		c.counters.Failed++
		c.refuseAll(x.requests, "savepoint: "+err.Error())
		c.report(x.pending, false, err.Error())
	default:
		c.counters.Savepoints++
		for _, r := range x.requests {
			c.answer(r, x.id, x.dir)
		}
		c.report(x.pending, true, "")
	}
	if x.pending != nil {
		c.remove(x.id, "the savepoint has its own copy", false)
	}
}

// expireExports gives up savepoints that take too long.
func (c *Coordinator) expireExports() {
	for i := range c.exports {
		if x := &c.exports[i]; c.now >= x.by {
			c.giveUpExport(x, fmt.Sprintf("the savepoint in %s was not written within %d ms", x.dir, c.cfg.Timeout))
		}
	}
}

func (c *Coordinator) giveUpExport(x *export, reason string) {
	if x.gone {
		return
	}
	c.counters.Failed++
	c.refuseAll(x.requests, reason)
	c.report(x.pending, false, reason)
	x.gone, x.by, x.requests = true, flow.MaxTime, nil
}

// Exporting lists the checkpoints whose state files are being copied into savepoints: Clean must keep them.
func (c *Coordinator) Exporting() (ids []flow.CheckpointID) {
	for _, x := range c.exports {
		ids = append(ids, x.id)
	}
	return ids
}

// savepointPrefix begins the name of a savepoint's directory.
const savepointPrefix = "savepoint"

// maxRunInName, in bytes, keeps the names of savepoints readable.
const maxRunInName = 64

// SavepointDir is the directory that the savepoint of checkpoint id gets within target.
func SavepointDir(target, run string, id flow.CheckpointID) string {
	name := savepointPrefix
	if run, err := JobDir(run); err == nil { // the run only makes the name easier to recognize
		name += "-" + run[:min(len(run), maxRunInName)]
	}
	return join(target, fmt.Sprintf("%s-%d", name, int64(id)))
}

// Copier is implemented by stores that can copy a blob without reading it, by hard link or within the object store. to
// becomes visible as a whole and does not depend on from any more; an older blob of that name is replaced. An error that is
// errors.ErrUnsupported has the blob read and written.
type Copier interface {
	Copy(from, to string) error
}

// CreateSavepoint carries out WriteSavepoint: it copies the state files of m, which lie in the directory dir of their job in
// store from, to directory at of store to, which may be another one, and creates the manifest there at the end. Afterwards
// at may be moved or copied as a whole. It may be repeated. After an error nothing of it is left, as far as the store lets.
func CreateSavepoint(from Store, dir string, to Store, at string, m *Manifest) error {
	if err := copyState(from, Directory(dir, m.ID), to, at, m); err != nil {
		return errors.Join(err, RemoveSavepoint(to, at))
	}
	err := createManifest(to, at, m)
	if err != nil && !errors.Is(err, ErrExists) {
		return errors.Join(err, RemoveSavepoint(to, at))
	}
	return err
}

// FinishSavepoint carries out WriteSavepoint where the state files are at the directory at already. After an error nothing is left.
func FinishSavepoint(s Store, at string, m *Manifest) error {
	err := checkSizes(s, at, m)
	if err == nil {
		err = createManifest(s, at, m)
	}
	if err != nil && !errors.Is(err, ErrExists) {
		return errors.Join(err, RemoveSavepoint(s, at))
	}
	return err
}

// savepointNote is the file in a job's last checkpoint that names the savepoint with the same state.
const savepointNote = "savepoint-location"

// NoteSavepoint is called before the manifest of checkpoint id is written, if the job stops with that and with a savepoint. A leader
// that finds only the manifest can then still tell where the savepoint is.
func NoteSavepoint(s Store, dir string, id flow.CheckpointID, savepoint string) error {
	return s.CreateIfAbsent(FileName(dir, id, savepointNote), []byte(savepoint))
}

// NotedSavepoint returns what NoteSavepoint was given, or "".
func NotedSavepoint(s Store, dir string, id flow.CheckpointID) (string, error) {
	const longest = 64 << 10 // bytes
	savepoint, err := ReadAll(s, FileName(dir, id, savepointNote), longest)
	if IsDamage(err) {
		return "", nil
	}
	return string(savepoint), err
}

// Adopt carries out WriteManifest for a checkpoint whose state files lie in the savepoint at: it copies them into the directory dir of
// the job. If the store does not take them, for the reason refused, the savepoint has to serve as the checkpoint. An error is as
// CreateManifest's.
func Adopt(s Store, at, dir string, m *Manifest) (refused, err error) {
	doubtful := false // whether there is a manifest
	if refused = copyState(s, at, s, Directory(dir, m.ID), m); refused == nil {
		if refused = CreateManifest(s, dir, m); refused == nil || errors.Is(refused, ErrExists) {
			return nil, refused
		}
		doubtful = true
	}
	if errors.Is(refused, ErrDamaged) {
		if err := VerifyAt(s, at, m); err != nil {
			return nil, err
		}
	}
	err = Remove(s, dir, m.ID, m.Term)
	if err != nil && doubtful {
		return nil, errors.Join(refused, err)
	}
	return errors.Join(refused, err), nil
}

func copyState(from Store, source string, to Store, at string, m *Manifest) error {
	copier, _ := to.(Copier)
	if from != to {
		copier = nil
	}
	buf := make([]byte, verifyBuffer)
	for i := range m.Vertices {
		for _, t := range m.Vertices[i].Subtasks {
			if t.File == "" {
				continue
			}
			if copier != nil {
				err := copier.Copy(join(source, t.File), join(at, t.File))
				if err == nil {
					continue
				}
				if !errors.Is(err, errors.ErrUnsupported) {
					return err
				}
				copier = nil // the savepoint is elsewhere
			}
			file := OlderFile{t.File, t.Size, t.Sum}
			if err := Reread(nil, func() error { return copyFile(from, join(source, t.File), to, join(at, t.File), file, buf) }); err != nil {
				return err
			}
		}
	}
	return checkSizes(to, at, m)
}

// copyFile copies one state file and compares what it reads with what was acknowledged.
func copyFile(from Store, source string, to Store, name string, t OlderFile, buf []byte) error {
	w, err := to.Create(name)
	if err != nil {
		return err
	}
	defer w.Abort()
	if err := readFile(from, source, t, buf, func(b []byte) error { _, err := w.Write(b); return err }); err != nil {
		return err
	}
	return w.Commit()
}

// RemoveSavepoint carries out DiscardSavepoint. The manifest goes first.
func RemoveSavepoint(s Store, at string) error {
	if err := s.Delete(join(at, manifestName)); err != nil {
		return err
	}
	return s.DeleteAll(at)
}

// readFile reads a state file piece by piece and compares it, at the end, with its size and checksum.
func readFile(s Store, name string, t OlderFile, buf []byte, take func([]byte) error) error {
	f, err := s.Open(name)
	if errors.Is(err, ErrNotFound) {
		return fmt.Errorf("%s: %w: the file is missing", name, ErrDamaged)
	}
	if err != nil {
		return err
	}
	defer f.Close()
	if f.Size() != t.Size {
		return fmt.Errorf("%s: %w: it has %d bytes, but %d were written", name, ErrDamaged, f.Size(), t.Size)
	}
	var sum uint32
	for off := int64(0); off < t.Size; {
		b := buf[:min(int64(len(buf)), t.Size-off)]
		n, err := f.ReadAt(b, off)
		if n < len(b) {
			if err == nil || err == io.EOF {
				return fmt.Errorf("%s: %w: it ends after %d bytes", name, ErrDamaged, off+int64(n))
			}
			return fmt.Errorf("%s: %w", name, err)
		}
		if err := take(b); err != nil {
			return err
		}
		sum = crc32.Update(sum, castagnoli, b)
		off += int64(n)
	}
	if Sum(sum) != t.Sum {
		return fmt.Errorf("%s: %w: its checksum is %v, but %v was written", name, ErrDamaged, Sum(sum), t.Sum)
	}
	return nil
}

// IsSavepoint reports whether a directory of this machine is that of a savepoint, or of a single checkpoint.
func IsSavepoint(path string) bool {
	_, err := os.Stat(filepath.Join(path, manifestName))
	return err == nil
}
