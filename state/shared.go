package state

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/fields"
)

// An incremental checkpoint keeps large states as the disk has them: as tables of sorted runs. Its file has the runs that are new, and names the older files
// that have the others. Small states are in sections, as in any snapshot.

// SharingDisk is a Disk whose runs checkpoints can keep. Checkpoints of any other Disk are whole.
type SharingDisk interface {
	Disk
	// NewUpload begins the disk's part of a checkpoint.
	NewUpload() DiskUpload
	// Adopt gives a table the stored entries with from ≤ key < to. These keys are without the number of the table, and a nil to is the end.
	// The table must have nothing but lesser keys that were adopted.
	Adopt(table int, stored StoredRuns, from, to []byte) error
}

// PebbleDisk is a SharingDisk whose tables are Pebble's sstables. Those of any other SharingDisk are runs. Adopt is only called with
// a disk's own kind: tables of the other kind are copied entry by entry.
type PebbleDisk interface {
	SharingDisk
	// WritesSSTables marks the type.
	WritesSSTables()
}

func (c *Cold) onPebble() bool {
	_, ok := c.disk.(PebbleDisk)
	return ok
}

// LeavesRuns reports whether r, which may be nil, moves tables of the backend runs into a Pebble database.
func (c *Cold) LeavesRuns(r *Restore) bool {
	return r != nil && c.onPebble() && slices.ContainsFunc(r.Files, func(f *SnapshotFile) bool { return f.HasRuns() && !f.tables[0].sstables })
}

// DiskUpload is the disk's part of one checkpoint. The subtask calls Freeze. Then the upload's goroutine calls Add, Write and Release.
// The subtask ends with Install after that, or with Abandon at any time.
type DiskUpload interface {
	// Freeze makes a table, as it is now, a part of the checkpoint.
	Freeze(table int) error
	// Add takes a row from memory, which is newer than what the frozen table has of its key. Rows should come about in the order of their keys.
	Add(key, value []byte, deleted bool) error
	// Write writes the runs that no older file has. It returns a directory for each frozen table, and the older files that these refer to.
	Write(to RunTarget) (directories [][]byte, older []SharedFile, err error)
	// Release gives up the frozen tables.
	Release()
	// Install says which file was written. The disk takes over what Add was given, as far as it is current.
	Install(file SharedFile, current CurrentKeys) error
	// Abandon says that nothing more will be installed. The checkpoint can still be written.
	Abandon()
}

// StepwiseUpload is a DiskUpload that installs between batches. In place of Install the subtask calls Written, then InstallSome until it is done, then Abandon.
type StepwiseUpload interface {
	DiskUpload
	// Written says which file was written.
	Written(file SharedFile)
	// InstallSome has the disk take over the next rows that Add was given, as far as they are current. It works for a few milliseconds at most.
	InstallSome(current CurrentKeys) (done bool, err error)
}

// oneStep installs all of a plain DiskUpload at once.
type oneStep struct {
	DiskUpload
	file SharedFile
}

// Written implements StepwiseUpload.
func (u *oneStep) Written(file SharedFile) { u.file = file }

// InstallSome implements StepwiseUpload.
func (u *oneStep) InstallSome(current CurrentKeys) (bool, error) {
	return true, u.Install(u.file, current)
}

func stepwise(u DiskUpload) StepwiseUpload {
	if s, ok := u.(StepwiseUpload); ok {
		return s
	}
	return &oneStep{DiskUpload: u}
}

// CurrentKeys says of the keys of a table from first to last, without the number of the table, whether some are current and whether all are.
// A key is not current if the disk may have a newer value than the checkpoint.
type CurrentKeys func(table int, first, last []byte) (some, all bool)

// RunTarget is the file that runs are written to.
type RunTarget struct {
	// Name is that of the file in the store, beside the older ones. It is "" if later checkpoints cannot build on the file.
	Name string
	// Write appends to the file, which has Offset bytes before the first call.
	Write  func([]byte) error
	Offset int64
	// Older are the files that the checkpoint may build on. They are merged if there are more than MaxFiles, or if they
	// have less than SmallFile bytes in use.
	Older     []SharedFile
	MaxFiles  int
	SmallFile int64
	// Postponed, unless it is nil, is called if the checkpoint leaves some of that merging to the next ones.
	Postponed func()
}

// maxSmallFiles is on how many small files a checkpoint builds.
const maxSmallFiles = 4

// Keep chooses the older files that the checkpoint builds on; what is needed of the others must be written again. So there are few
// files, at most about three times as large as their contents in use. live is the bytes in use of each file, and share the bytes
// that the subtask is responsible for. A file may have slack bytes of garbage in any case.
func (to RunTarget) Keep(live, share map[SharedFile]int64, slack int64) []SharedFile {
	keep := slices.DeleteFunc(slices.Clone(to.Older), func(f SharedFile) bool {
		return live[f] == 0 || share[f] > 3*live[f]+max(to.SmallFile, slack)
	})
	slices.SortStableFunc(keep, func(x, y SharedFile) int { return cmp.Compare(live[y], live[x]) })
	small := slices.IndexFunc(keep, func(f SharedFile) bool { return live[f] < to.SmallFile })
	if small >= 0 && len(keep)-small > maxSmallFiles {
		keep = keep[:small]
	}
	// Files of like size are merged together, so that a byte is written again a logarithmic number of times.
	for n, merged := len(keep), int64(0); n > to.MaxFiles || n > to.MaxFiles/2 && live[keep[n-1]] <= 2*merged; n-- {
		keep, merged = keep[:n-1], merged+live[keep[n-1]]
	}
	return keep
}

// StoredRuns is a table in a checkpoint.
type StoredRuns struct {
	Directory []byte
	// Files are the file with the directory, and then the older ones that it names.
	Files []RunFile
	// Format1 says that the directory and all its runs are in format 1, which is not written any more.
	Format1 bool
}

// RunFile is a file of a checkpoint that has runs.
type RunFile struct {
	Name   string // in the store
	Size   int64
	Reader io.ReaderAt
	// Path is where this machine has the file or a copy of it, or "".
	Path string
	// Copied says that Reader reads a local copy that cannot be linked.
	Copied bool
	// Shared is what the next checkpoints call the file; zero if they may not build on it.
	Shared SharedFile
}

// SharedFile is a snapshot that later ones build on.
type SharedFile struct {
	Name string // within the directory of all files that are shared
	Size int64
	Sum  uint32 // CRC-32C
}

const (
	// fileCost is how many bytes one more file is worth, which has to be opened at a restore.
	fileCost = 64 << 10
	// maxOlder is on how many files a snapshot builds, as long as merging them is cheap. Release 0.3 reads no more.
	maxOlder = 32
	// MaxOlderFiles bounds the files that a snapshot builds on.
	MaxOlderFiles = 1024
)

// Share makes s, the snapshot of checkpoint id, an incremental one: it may build on the files of checkpoint since, and later ones may build on it.
// Share is called before anything is added to s. It reports false, and leaves s whole, if no state has a SharingDisk.
func (c *Cold) Share(s *Snapshot, id, since flow.CheckpointID) bool {
	disk, ok := c.disk.(SharingDisk)
	if !ok || len(c.accounts) == 0 {
		return false
	}
	c.endUpload()
	c.Completed(since)
	c.upload, c.uploading = stepwise(disk.NewUpload()), id
	c.shared++
	s.upload, s.older, s.smallFile, s.sstables = c.upload, c.written[since], c.FileCost, c.onPebble()
	for other := range c.written {
		if other < since {
			delete(c.written, other)
		}
	}
	for _, space := range c.spaces {
		space.planDrain()
	}
	return true
}

// leastNative is from how many bytes on the disk on a whole checkpoint keeps runs, in multiples of Cold.FileCost. Less is decoded within a second.
const leastNative = 512

// Native has s, the snapshot of a checkpoint, keep the runs that are on the disk, so that neither the checkpoint nor a restore decodes entries. s is complete in
// itself, and nothing builds on it. Native is called before anything is added to s. It reports false, and leaves s as it is, if the disk has little.
func (c *Cold) Native(s *Snapshot) bool {
	var all int64
	for table := range c.accounts {
		stored, _ := c.disk.Usage(table)
		all += stored
	}
	disk, ok := c.disk.(SharingDisk)
	if !ok || all <= leastNative*c.FileCost {
		return false
	}
	c.endUpload()
	s.upload, s.alone, s.sstables = disk.NewUpload(), true, c.onPebble()
	s.upload.Abandon() // nothing will be installed, so its file and its runs are freed with s
	return true
}

// endUpload installs the rest of the checkpoint before, or gives its rows up if it is not written yet.
func (c *Cold) endUpload() {
	for c.installing {
		c.install()
	}
	c.abandonUpload()
}

// Wrote says that checkpoint id consists of files, its own first: later ones may build on it. For the checkpoint that the subtask is restored from, it is
// called before any state is opened. It panics with a DiskError.
func (c *Cold) Wrote(id flow.CheckpointID, files []SharedFile) {
	if c.written == nil {
		c.written = map[flow.CheckpointID][]SharedFile{}
	}
	if c.written[id] = files; c.upload == nil || id != c.uploading || len(files) == 0 {
		return
	}
	c.upload.Written(files[0])
	c.installing = true
	c.install()
}

// install has the disk take over some rows of the checkpoint that was written. MakeRoom goes on with it, so the pause does not grow with the state.
func (c *Cold) install() {
	done, err := c.upload.InstallSome(func(table int, first, last []byte) (some, all bool) {
		i, _ := slices.BinarySearchFunc(c.tables, table, func(t *coldRows, number int) int { return t.number - number })
		return c.tables[i].installing(first, last)
	})
	mustDisk(err)
	for _, t := range c.tables {
		t.installed(done)
	}
	if done {
		c.abandonUpload()
	}
}

// abandonUpload ends the wait for Wrote. Rows that the disk has not taken over go with the next checkpoint.
func (c *Cold) abandonUpload() {
	if c.upload == nil {
		return
	}
	c.upload.Abandon()
	c.upload, c.installing = nil, false
	for _, t := range c.tables {
		t.saving = nil
	}
}

// sharedAs is what the next checkpoints call a file of the restored one; zero if they may not build on it.
func (c *Cold) sharedAs(name string, size int64) SharedFile {
	for _, files := range c.written {
		if i := slices.IndexFunc(files, func(f SharedFile) bool { return f.Name == name && f.Size == size }); i >= 0 {
			return files[i]
		}
	}
	return SharedFile{}
}

// Shared reports whether later snapshots may build on s.
func (s *Snapshot) Shared() bool { return s.upload != nil && !s.alone }

// Unsettled reports whether the next checkpoint has much to write even without changes. Either s has a large table in full, because much
// of it has changed, and that is written again as runs. Or s builds on files that are mostly garbage, which is known when it was written.
func (s *Snapshot) Unsettled() bool { return s.unsettled }

// Lineage is what a checkpoint consists of whose snapshot s was written into a file of that name.
func (s *Snapshot) Lineage(name string, size int64, sum uint32) []SharedFile {
	return append([]SharedFile{{name, size, sum}}, s.older...)
}

// Older is what s builds on. It is known when s was written.
func (s *Snapshot) Older() []SharedFile { return s.older }

// olderSection is the section that names the files a snapshot builds on.
var olderSection = Section{Name: "older files", Kind: Older, Format: "files1"}

func (s *Snapshot) writeOlder(w *SnapshotWriter) error {
	if len(s.older) == 0 {
		return nil
	}
	var b []byte
	for _, f := range s.older {
		b = binary.LittleEndian.AppendUint32(fields.AppendInts(fields.AppendBytes(b, f.Name), f.Size), f.Sum)
	}
	return w.Write(olderSection, b)
}

// Older lists the files that f builds on.
func (f *SnapshotFile) Older() (files []SharedFile, err error) {
	err = f.Each("", olderSection.Name, nil, func(_ Section, body []byte) error {
		in := fields.NewReader(body)
		for in.More() {
			files = append(files, SharedFile{Name: in.Text(), Size: in.Int(math.MaxInt64), Sum: in.Uint32()})
		}
		if !in.Done() || len(files) > MaxOlderFiles {
			return fmt.Errorf("%w: the list of older files", ErrDamaged)
		}
		return nil
	})
	return files, err
}

// Follow gives f the files that Older lists, in that order.
func (f *SnapshotFile) Follow(older []*SnapshotFile) {
	f.older, f.runFiles = older, f.runFiles[:1]
	for _, o := range older {
		f.runFiles = append(f.runFiles, o.runFiles[0])
	}
}

// HasRuns reports whether f has states as tables of runs. It needs nothing else of its older files then.
func (f *SnapshotFile) HasRuns() bool { return len(f.tables) > 0 }

// InRuns reports whether f has one state as a table of runs.
func (f *SnapshotFile) InRuns(operator, name string) bool {
	return slices.ContainsFunc(f.tables, func(t *StoredTable) bool { return t.sectionOf(operator, name) >= 0 })
}

// FollowRuns is Follow for a file that HasRuns. files are f itself, and then those that Older lists.
func (f *SnapshotFile) FollowRuns(files []RunFile) { f.runFiles = files }
