package files

import (
	"fmt"
	"hash/crc64"
	"io"
	"io/fs"
	"sync/atomic"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/framing"
	"github.com/weirstream/weir/filesystem"
)

// input is an open file of which a part is read.
type input struct {
	f      filesystem.File
	info   fs.FileInfo // when it was opened
	file   framing.File
	layout framing.Layout
	// failed is the first error of the file system. Decoders and decompressors report it as damaged input, or as its end. It must
	// fail the job, whatever they say: the bytes may be there at the next attempt.
	failed error
	// verified is the print that the file was found to have; 0 for none.
	verified uint64
	// reached is where the last read ended. A decompressor may read on a goroutine of its own.
	reached atomic.Int64
}

// ReadAt implements io.ReaderAt.
func (in *input) ReadAt(b []byte, off int64) (int, error) {
	if off < 0 { // a damaged file has said so
		return 0, io.ErrUnexpectedEOF
	}
	if off >= in.file.Size {
		return 0, io.EOF
	}
	if in.failed != nil {
		return 0, in.failed
	}
	n, err := in.f.ReadAt(b, off)
	in.reached.Store(off + int64(n))
	if err != nil && err != io.EOF {
		in.failed = fmt.Errorf("files: %w", err)
	}
	return n, err
}

// openInput opens a file of which size bytes are to be read; -1 for all.
func openInput(path string, size int64) (*input, error) {
	system, err := systemOf(path)
	if err != nil {
		return nil, err
	}
	f, err := system.Open(path)
	if err != nil {
		return nil, fmt.Errorf("files: %w", err)
	}
	info, err := f.Stat()
	if err != nil {
		f.Close()
		return nil, fmt.Errorf("files: %w", err)
	}
	if size < 0 {
		size = info.Size()
	}
	in := &input{f: f, info: info}
	in.file = framing.File{At: in, Size: size, Name: path}
	if info.Size() < size {
		f.Close()
		return nil, &changedError{fmt.Sprintf("%s had %d bytes when it was found and has %d now", path, size, info.Size())}
	}
	return in, nil
}

// look finds out how the text is written, by its first size bytes.
func (in *input) look(member, charset string, size int) (err error) {
	in.layout, err = framing.Look(in.file, member, charset, size)
	return err
}

func (in *input) Close() error { return in.f.Close() }

// changedError says that a file is not the one that was found. Trying again will not bring that one back.
type changedError struct{ what string }

func (e *changedError) Error() string {
	return "files: " + e.what + "; input must not change while a job reads it"
}

func (e *changedError) Unwrap() error { return connectors.Permanent(errChanged) }

var errChanged = fmt.Errorf("changed input")

// printSize is how many bytes at each end of a file its print is made of.
const printSize = 4 << 10

var printTable = crc64.MakeTable(crc64.ECMA)

// printOf tells a file's first size bytes from those of another one, by how they begin and end. It is never 0.
func printOf(f io.ReaderAt, size int64) (uint64, error) {
	sum := uint64(size)
	for _, at := range []int64{0, max(0, size-printSize)} {
		b := make([]byte, min(size, printSize))
		if n, err := f.ReadAt(b, at); n < len(b) {
			return 0, err
		}
		sum = crc64.Update(sum, printTable, b)
	}
	return max(sum, 1), nil
}

// printOfVersion is the print of a file that its file system tells from others; 0 if it does not.
func printOfVersion(v filesystem.Versioned) uint64 {
	return crc64.Checksum([]byte(v.Version()), printTable)
}

func (in *input) print() (uint64, error) {
	if v, ok := in.info.(filesystem.Versioned); ok {
		return printOfVersion(v), nil
	}
	return printOf(in.f, in.file.Size)
}

// verify reports as an error that the file is another one than that of the print.
func (in *input) verify(print uint64) error {
	if print == 0 {
		return nil
	}
	now, err := in.print()
	if err != nil && err != io.EOF {
		return fmt.Errorf("files: %w", err)
	}
	if err == nil && now == print {
		in.verified = print
		return nil
	}
	return &changedError{in.file.Name + " has been replaced by another file, or rewritten, since it was found"}
}

// verifyEnd does so at the end of a split, if the file was written to in the meantime.
func (in *input) verifyEnd(print uint64) error {
	if in.failed != nil {
		return in.failed
	}
	info, err := in.f.Stat()
	if err != nil {
		return fmt.Errorf("files: %w", err)
	}
	if info.ModTime().Equal(in.info.ModTime()) && info.Size() == in.info.Size() {
		return nil
	}
	return in.verify(print)
}
