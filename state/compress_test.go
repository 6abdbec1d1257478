package state

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"os"
	"testing"
)

var writeCompressed = flag.Bool("write-compressed", false, "write the fixture of the compressed format again")

const compressedFixture = "testdata/compressed.state"

// compressible has bodies that are empty, too short to compress, and of one, exactly one and several blocks.
func compressible() (bodies [][]byte) {
	for _, size := range []int{0, 100, 600, 64 << 10, 150_000} {
		bodies = append(bodies, bytes.Repeat(fmt.Appendf(nil, "%10d", size), size/10+1)[:size])
	}
	return bodies
}

func readCompressed(file []byte) error {
	f, err := OpenSnapshot("compressed", bytes.NewReader(file), int64(len(file)))
	if err != nil {
		return err
	}
	bodies, read := compressible(), 0
	err = f.Each("op", "state", nil, func(s Section, body []byte) error {
		if read++; !bytes.Equal(body, bodies[s.KeyGroup]) {
			return errors.New("a wrong body")
		}
		return nil
	})
	if err == nil && read != len(bodies) {
		err = fmt.Errorf("%d sections", read)
	}
	return err
}

func TestCompressedSnapshot(t *testing.T) {
	s := &Snapshot{Compress: true}
	for i, body := range compressible() {
		s.AddBytes(Section{Operator: "op", Name: "state", Kind: Keyed, Format: "bytes", KeyGroup: i}, body)
	}
	var out bytes.Buffer
	if size, _, err := s.WriteFile(&out); err != nil || size != int64(out.Len()) || size > 20_000 {
		t.Fatal(size, out.Len(), err)
	}
	if *writeCompressed {
		if err := os.WriteFile(compressedFixture, out.Bytes(), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	fixture, err := os.ReadFile(compressedFixture)
	if err = errors.Join(err, readCompressed(fixture), readCompressed(out.Bytes())); err != nil {
		t.Fatal(err)
	}
	for at := len("WEIRSNP4"); at < out.Len(); at += 1 + at/20 {
		bad := bytes.Clone(out.Bytes())
		bad[at] ^= 0x20
		if err := readCompressed(bad); !errors.Is(err, ErrDamaged) {
			t.Errorf("byte %d is flipped: %v", at, err)
		}
	}
}
