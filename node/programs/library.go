package programs

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
)

// Limits of an executable.
const (
	// PieceSize, in bytes, is how much is uploaded at once: a connection that breaks costs no more than that.
	PieceSize = 8 << 20
	// MaxSize, in bytes, is far above what Go links.
	MaxSize = 2 << 30
)

// Executable is what is known of one that is complete.
type Executable struct {
	Digest   string    `json:"digest"`
	Name     string    `json:"name"` // of the file, for people
	Size     int64     `json:"size"` // bytes
	Uploaded flow.Time `json:"uploaded"`
	About
	Jobs []Job `json:"jobs"`
	// Keep: it stays until somebody deletes it. Others go with the last job that needs them.
	Keep bool `json:"keep,omitempty"`
	// Others are the digests of the same program for other platforms. They have no Jobs: those are the same.
	Others []string `json:"others,omitempty"`
}

// Job is a job that a program has.
type Job struct {
	Name   string  `json:"name"`
	Doc    string  `json:"doc,omitempty"`
	Params []Param `json:"params,omitempty"`
}

// Param is an argument of a job.
type Param struct {
	Name    string `json:"name"`
	Default string `json:"default,omitempty"`
	Doc     string `json:"doc,omitempty"`
}

// Library keeps executables in the checkpoint store: programs/<digest>/<piece>, and programs/<digest>/program.json once it is complete.
type Library struct{ Store checkpoint.Store }

const (
	root     = "programs"
	manifest = "program.json"
	// maxManifest, in bytes: a program with a thousand jobs.
	maxManifest = 4 << 20
)

// ErrNotFound is wrapped when there is no such executable, or it is not complete.
var ErrNotFound = errors.New("the cluster does not have it")

// IsDigest reports whether s can name an executable.
func IsDigest(s string) bool {
	b, err := hex.DecodeString(s)
	return err == nil && len(b) == sha256.Size && strings.ToLower(s) == s
}

// Dir is the directory of an executable in the store.
func Dir(digest string) string { return path.Join(root, digest) }

func piece(digest string, n int) string { return path.Join(root, digest, strconv.Itoa(n)) }

// Pieces is how many pieces a file of size bytes has.
func Pieces(size int64) int { return int((size + PieceSize - 1) / PieceSize) }

// CheckPiece says what is wrong with a piece of so many bytes.
func CheckPiece(digest string, n, bytes int) error {
	switch {
	case !IsDigest(digest):
		return fmt.Errorf("digest %.80q: it must be the SHA-256 of the file, in lower-case hex", digest)
	case n < 0 || n >= Pieces(MaxSize):
		return fmt.Errorf("piece %d: an executable has at most %d pieces of %d bytes", n, Pieces(MaxSize), PieceSize)
	case bytes == 0 || bytes > PieceSize:
		return fmt.Errorf("piece %d has %d bytes: all but the last have %d", n, bytes, PieceSize)
	}
	return nil
}

// Put stores piece n of an executable. Storing one again does no harm.
func (l Library) Put(digest string, n int, data []byte) error {
	if err := CheckPiece(digest, n, len(data)); err != nil {
		return err
	}
	w, err := l.Store.Create(piece(digest, n))
	if err != nil {
		return err
	}
	defer w.Abort()
	if _, err := w.Write(data); err != nil {
		return err
	}
	return w.Commit()
}

// Have lists the pieces that are there, ascending.
func (l Library) Have(digest string) ([]int, error) {
	all, err := l.Store.List(path.Join(root, digest))
	if err != nil {
		return nil, err
	}
	var have []int
	for _, i := range all {
		if n, err := strconv.Atoi(path.Base(i.Name)); err == nil { // other names are not pieces
			have = append(have, n)
		}
	}
	slices.Sort(have)
	return have, nil
}

// Copy writes the pieces of an executable of size bytes to w, and checks its digest.
func (l Library) Copy(digest string, size int64, w io.Writer) error {
	h := sha256.New()
	out := io.MultiWriter(h, w)
	left := size
	for n := range Pieces(size) {
		f, err := l.Store.Open(piece(digest, n))
		if err != nil {
			return fmt.Errorf("executable %s: piece %d of %d: %w", short(digest), n+1, Pieces(size), err)
		}
		_, err = io.Copy(out, io.NewSectionReader(f, 0, min(left, PieceSize)))
		left -= f.Size()
		if err = errors.Join(err, f.Close()); err != nil {
			return fmt.Errorf("executable %s: %w", short(digest), err)
		}
	}
	if got := hex.EncodeToString(h.Sum(nil)); left != 0 || got != digest {
		return fmt.Errorf("executable %s: the stored copy has digest %s: %w", short(digest), short(got), ErrDamaged)
	}
	return nil
}

// ErrDamaged is wrapped when what has arrived is not what was sent.
var ErrDamaged = errors.New("it was corrupted or truncated in transit: send it again")

func short(digest string) string { return digest[:min(12, len(digest))] }

// Add says that an executable is complete. It is ErrNotFound if pieces were deleted while the executable was checked.
func (l Library) Add(e Executable) error {
	have, err := l.Have(e.Digest)
	if err != nil {
		return err
	}
	if len(have) < Pieces(e.Size) {
		return fmt.Errorf("executable %s was removed meanwhile, send it again: %w", short(e.Digest), ErrNotFound)
	}
	b, err := json.Marshal(e)
	if err != nil {
		return err
	}
	w, err := l.Store.Create(path.Join(root, e.Digest, manifest))
	if err != nil {
		return err
	}
	defer w.Abort()
	if _, err := w.Write(withSum(b[1:])); err != nil {
		return err
	}
	return w.Commit()
}

// sumStart begins a manifest whose first member is the checksum of all that follows it. Releases up to 0.4 write none.
const sumStart = `{"sum":"`

// withSum returns a manifest, given its members and its closing brace.
func withSum(members []byte) []byte {
	return fmt.Appendf(nil, `%s%08x",%s`, sumStart, crc32.ChecksumIEEE(members), members)
}

func decodeManifest(name string, b []byte) (e Executable, _ error) {
	_, members, _ := bytes.Cut(b, []byte(","))
	if bytes.HasPrefix(b, []byte(sumStart)) && !bytes.Equal(b, withSum(members)) || json.Unmarshal(b, &e) != nil {
		return Executable{}, fmt.Errorf("%s: %w: upload the program again", name, checkpoint.ErrDamaged)
	}
	return e, nil
}

// Incomplete reports whether an error of Get says that the executable must be uploaded, or completed again.
func Incomplete(err error) bool {
	return errors.Is(err, ErrNotFound) || errors.Is(err, checkpoint.ErrDamaged)
}

// Get finds an executable. The error for a damaged manifest wraps checkpoint.ErrDamaged.
func (l Library) Get(digest string) (Executable, error) {
	var e Executable
	if !IsDigest(digest) {
		return e, fmt.Errorf("executable %.80q: %w", digest, ErrNotFound)
	}
	name := path.Join(root, digest, manifest)
	err := checkpoint.Reread(nil, func() error {
		b, err := checkpoint.ReadAll(l.Store, name, maxManifest)
		if err == nil {
			e, err = decodeManifest(name, b)
		}
		return err
	})
	if errors.Is(err, checkpoint.ErrNotFound) {
		return e, fmt.Errorf("executable %s: %w", short(digest), ErrNotFound)
	}
	return e, err
}

// PlatformError says that a program has no executable for a platform.
type PlatformError struct{ error }

// For finds the executable of a program for a platform: itself or one of its others.
func (l Library) For(digest, platform string) (Executable, error) {
	main, err := l.Get(digest)
	if err != nil || main.Platform == platform {
		return main, err
	}
	for _, d := range main.Others {
		e, err := l.Get(d)
		if err != nil || e.Platform == platform {
			return e, err
		}
	}
	system, processor, _ := strings.Cut(platform, "/")
	return main, PlatformError{fmt.Errorf("%s was built for %s, but a node runs on %s: build it with GOOS=%s GOARCH=%s too, and "+
		"submit both: node run PROGRAM --also FILE", main.Name, main.Platform, platform, system, processor)}
}

// All lists the digests of all that there is, with whether each is complete.
func (l Library) All() (map[string]bool, error) {
	all, err := l.Store.List(root)
	if err != nil {
		return nil, err
	}
	found := map[string]bool{}
	for _, i := range all {
		digest := path.Base(path.Dir(i.Name))
		found[digest] = found[digest] || path.Base(i.Name) == manifest
	}
	return found, nil
}

// Delete removes an executable, complete or not: first what says that it is.
func (l Library) Delete(digest string) error {
	if !IsDigest(digest) {
		return fmt.Errorf("executable %.80q: %w", digest, ErrNotFound)
	}
	if err := l.Store.Delete(path.Join(root, digest, manifest)); err != nil {
		return err
	}
	return l.Store.DeleteAll(path.Join(root, digest))
}
