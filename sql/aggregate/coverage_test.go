package aggregate

import (
	"math/rand/v2"
	"strconv"
	"testing"
)

// Values come with any disorder, windows are closed with gaps, and the coverage is stored and read in between.
func TestCoverageEqualsASetForEachWindow(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 1))
		size, values, disorder := 1+random.Int64N(8), 1+random.IntN(100), 1+random.Int64N(40)
		var c Coverage
		sets := map[int64]map[string]bool{}
		for end := int64(-60); end < 60; end += 1 + random.Int64N(2) {
			for range random.IntN(30) {
				from := end - size + 1 + random.Int64N(disorder)
				s, key := Span{from, from + size}, strconv.Itoa(random.IntN(values))
				if seed%2 == 0 { // as of CUMULATE
					s.To = from + size - (from+100*size)%size
				}
				c.add([]byte(key), hashKey([]byte(key)), s)
				for w := s.From; w < s.To; w++ {
					if sets[w] == nil {
						sets[w] = map[string]bool{}
					}
					sets[w][key] = true
				}
			}
			if random.IntN(20) == 0 {
				if rest, err := c.Read(append(c.Append(nil), 7)); err != nil || len(rest) != 1 {
					t.Fatalf("seed %d: %d bytes are left: %v", seed, len(rest), err)
				}
			}
			if got := c.Close(end); got != int64(len(sets[end])) {
				t.Fatalf("seed %d: window %d has %d values, want %d", seed, end, got, len(sets[end]))
			}
		}
	}
}

func TestCoverageForgetsClosedWindows(t *testing.T) {
	const perStep, size = 100, 10
	var c Coverage
	for end := range int64(500) {
		for i := range int64(perStep) {
			key := strconv.AppendInt(nil, end*perStep+i, 10)
			c.add(key, hashKey(key), Span{end, end + size})
		}
		if c.Close(end); len(c.runs) > 3*perStep*size || c.values.n > len(c.runs) || len(c.steps) > 2*size {
			t.Fatalf("window %d: %d runs, %d values, %d steps", end, len(c.runs), c.values.n, len(c.steps))
		}
	}
}

// The bytes are part of checkpoints.
func TestCoverageFormat(t *testing.T) {
	const stored = "\x02\x01a\x14\x06\x28\x06\x01\x01b\x25\x06\x00"
	var c Coverage
	c.add([]byte("a"), hashKey([]byte("a")), Span{30, 33})
	c.add([]byte("b"), hashKey([]byte("b")), Span{11, 14})
	c.add([]byte("a"), hashKey([]byte("a")), Span{10, 13})
	if got := string(c.Append(nil)); got != stored {
		t.Errorf("%q, want %q", got, stored)
	}
	for n := range len(stored) {
		if _, err := c.Read([]byte(stored[:n])); err == nil {
			t.Errorf("the first %d bytes are read without an error", n)
		}
	}
}

func FuzzCoverageRead(f *testing.F) {
	f.Add([]byte("\x02\x01a\x14\x06\x28\x06\x01\x01b\x25\x06\x00"))
	f.Fuzz(func(t *testing.T, stored []byte) {
		var c, again Coverage
		if _, err := c.Read(stored); err != nil {
			return
		}
		if rest, err := again.Read(c.Append(nil)); err != nil || len(rest) > 0 || again.values.n != c.values.n {
			t.Fatalf("%d values of %d are read again, and %d bytes are left: %v", again.values.n, c.values.n, len(rest), err)
		}
	})
}
