package files

import (
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"path"
	"strconv"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/flow"
)

// part names one file that a sink makes. owner, subtask and attempt name the only writer there ever is of that name (I4),
// which numbers its parts.
type part struct {
	dir     string
	owner   string
	subtask int
	attempt flow.Attempt
	n       int64
	ext     string
}

// runOf names the run, in letters that any file system takes.
func runOf(ctx connectors.WriterContext) string {
	var b strings.Builder
	for _, c := range []byte(ctx.Run) {
		if c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c == '_' {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, "~%02x", c)
		}
	}
	return b.String()
}

// ownerOf names the run and the step.
func ownerOf(ctx connectors.WriterContext) string {
	h := fnv.New32a()
	h.Write([]byte(string(ctx.Job) + "\x00" + ctx.UID))
	return fmt.Sprintf("%s-%08x", runOf(ctx), h.Sum32())
}

func (p part) stem() string {
	return fmt.Sprintf("part-%s-%d-%d-%d.%s", p.owner, p.subtask, p.attempt, p.n, p.ext)
}

// temp is the path on a disk while the part is not committed.
func (p part) temp() string { return filesystem.StagedPath(p.final()) }

// final is the path once it is.
func (p part) final() string { return join(p.dir, p.stem()) }

// parsePart reads the name of a part.
func parsePart(dir, name string) (part, bool) {
	stem, ok := strings.CutPrefix(name, "part-")
	dot := strings.IndexByte(stem, '.') // an owner has none
	if !ok || dot < 0 {
		return part{}, false
	}
	p := part{dir: dir, ext: stem[dot+1:]}
	fields := strings.Split(stem[:dot], "-")
	if len(fields) < 4 {
		return part{}, false
	}
	k := len(fields) - 3
	p.owner = strings.Join(fields[:k], "-")
	var numbers [3]int64
	for i := range numbers {
		n, err := strconv.ParseInt(fields[k+i], 10, 64)
		if err != nil || n < 0 {
			return part{}, false
		}
		numbers[i] = n
	}
	p.subtask, p.attempt, p.n = int(numbers[0]), flow.Attempt(numbers[1]), numbers[2]
	return p, p.stem() == name
}

func (p part) encode(b []byte) []byte {
	b = appendString(appendString(appendString(b, p.dir), p.owner), p.ext)
	for _, n := range []int64{int64(p.subtask), int64(p.attempt), p.n} {
		b = binary.AppendUvarint(b, uint64(n))
	}
	return b
}

func decodePart(d *decoder) part {
	p := part{dir: d.string(), owner: d.string(), ext: d.string(), subtask: int(d.int64()), attempt: flow.Attempt(d.int64()), n: d.int64()}
	// The name of a file that will be linked or removed must be one of ours.
	if q, ok := parsePart(p.dir, path.Base(p.stem())); d.err == nil && (!ok || p != q) {
		d.fail()
	}
	return p
}

// action is what a committable asks for.
type action uint8

const (
	publish action = 1 // give a part its final name
	discard action = 2 // remove a temporary part whose bytes are in another
	advance action = 3 // report how far the writer has come; the part's number is that of the checkpoint
	replace action = 4 // remove the files of other runs from the part's folder
)

// committable is one thing to be done once a checkpoint is complete.
type committable struct {
	action  action
	part    part
	size    int64
	receipt string    // of the file system
	folder  string    // below the sink's directory
	time    flow.Time // when the folder is due, or how far the writer has come
	idle    bool
}

func (c committable) encode() []byte {
	b := binary.AppendUvarint(c.part.encode([]byte{writeVersion, byte(c.action)}), uint64(c.size))
	return appendBool(binary.AppendVarint(appendString(appendString(b, c.receipt), c.folder), int64(c.time)), c.idle)
}

func decodeCommittable(b []byte) (committable, error) {
	d := decoder{b: b}
	version := d.versionTo(writeVersion)
	c := committable{action: action(d.byte()), part: decodePart(&d), size: d.int64(), time: flow.MaxTime}
	if version > 1 {
		c.receipt, c.folder, c.time, c.idle = d.string(), d.string(), flow.Time(d.varint()), d.bool()
	}
	if err := d.finish(); err != nil {
		return committable{}, err
	}
	if c.action < publish || c.action > replace {
		return committable{}, errNotOurs
	}
	return c, nil
}

// writerState is what a writer leaves in a checkpoint.
type writerState struct {
	// next is the first part that came after the checkpoint. Those before it are open, or committables.
	next        part
	parallelism int
	header      string // with which the open parts begin
	open        []partState
	// old are the parts whose bytes were taken over after a restore, to be discarded.
	old []part
}

// partState is what a checkpoint has of an open part.
type partState struct {
	part    part
	size    int64 // bytes that were written
	created flow.Time
	folder  folder
	name    string    // of the folder
	due     flow.Time // when the folder is complete
	kept    []byte    // what the file system needs to recover the part
}

func (s writerState) encode() []byte {
	b := appendString(binary.AppendUvarint(s.next.encode([]byte{writeVersion}), uint64(s.parallelism)), s.header)
	b = binary.AppendUvarint(b, uint64(len(s.open)))
	for _, p := range s.open {
		b = binary.AppendUvarint(p.part.encode(b), uint64(p.size))
		for _, t := range []flow.Time{p.created, p.due, p.folder.period} {
			b = binary.AppendVarint(b, int64(t))
		}
		b = appendString(appendString(appendString(b, p.folder.key), p.name), string(p.kept))
	}
	b = binary.AppendUvarint(b, uint64(len(s.old)))
	for _, p := range s.old {
		b = p.encode(b)
	}
	return b
}

func decodeWriterState(b []byte) (writerState, error) {
	d := decoder{b: b}
	version := d.versionTo(writeVersion)
	s := writerState{next: decodePart(&d), parallelism: int(d.int64())}
	if version == 1 { // it names the open part if there is one, and else the next
		open, p := d.bool(), partState{part: s.next, size: d.int64(), created: flow.Time(d.varint()), due: flow.MaxTime, kept: []byte{}}
		if s.header = d.string(); open {
			s.open = append(s.open, p)
			s.next.n++
		}
	} else {
		s.header = d.string()
		for n := d.uvarint(); n > 0 && d.err == nil; n-- {
			s.open = append(s.open, partState{
				part: decodePart(&d), size: d.int64(), created: flow.Time(d.varint()), due: flow.Time(d.varint()),
				folder: folder{flow.Time(d.varint()), d.string()}, name: d.string(), kept: []byte(d.string()),
			})
		}
	}
	for n := d.uvarint(); n > 0 && d.err == nil; n-- {
		s.old = append(s.old, decodePart(&d))
	}
	return s, d.finish()
}
