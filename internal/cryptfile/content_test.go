package cryptfile

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
)

type memory struct {
	data []byte
	full bool
}

func (m *memory) ReadAt(b []byte, at int64) (int, error) {
	return bytes.NewReader(m.data).ReadAt(b, at)
}

func (m *memory) WriteAt(b []byte, at int64) (int, error) {
	if m.full {
		return 0, errors.New("the disk is full")
	}
	m.data = append(m.data[:at], b...)
	return len(b), nil
}

func TestAppendsAndReads(t *testing.T) {
	r, file := rand.New(rand.NewPCG(1, 2)), new(memory)
	c, err := New()
	if err != nil {
		t.Fatal(err)
	}
	var want []byte
	sizes := []int{0, 1, 100, plain - 1, plain, plain + 1, 3 * plain, (batch + 1) * plain}
	for i := range 100 {
		data := bytes.Repeat([]byte{'m', 'a', 'r', 'k', 'e', 'd', byte(i)}, batch*plain/4)[:sizes[r.IntN(len(sizes))]]
		file.full = r.IntN(5) == 0
		if n, err := c.WriteAt(file, data, int64(len(want))); err == nil && n == len(data) {
			want = append(want, data...)
		} else if !file.full {
			t.Fatal(n, err)
		}
		got := make([]byte, sizes[r.IntN(len(sizes))])
		at := max(0, len(want)-r.IntN(2*len(got)+1))
		n, err := c.ReadAt(file, got, int64(at))
		if short := at+len(got) > len(want); !bytes.Equal(got[:n], want[at:min(at+len(got), len(want))]) || short != (err == io.EOF) {
			t.Fatalf("%d bytes at %d of %d: %d, %v", len(got), at, len(want), n, err)
		}
	}
	if bytes.Contains(file.data, []byte("marked")) {
		t.Error("the file has plaintext")
	}
	if _, err := c.WriteAt(file, []byte{1}, 0); err == nil {
		t.Error("a byte was overwritten")
	}
	flipped := slices.Clone(file.data)
	flipped[stored+50] ^= 1
	swapped := slices.Concat(file.data[stored:2*stored], file.data[:stored], file.data[2*stored:])
	for name, data := range map[string][]byte{"flipped": flipped, "swapped": swapped, "cut": file.data[:stored]} {
		if _, err := c.ReadAt(&memory{data: data}, make([]byte, 10), plain); err == nil || err == io.EOF {
			t.Errorf("%s: %v", name, err)
		}
	}
}
