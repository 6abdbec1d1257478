package collation

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"embed"
	"encoding/binary"
	"sort"
)

// Each file is a compressed list of runs that covers all code points. A run is a list of unsigned varints: its length, its step, the
// number of its weights, and those.
//
//go:embed weights/*.gz
var files embed.FS

// run is a range of characters whose weights differ only in the last, which grows by step.
type run struct {
	first, step rune
	weights     []rune // of the first
}

// weights is a list of runs in their order.
type weights []run

// codePoints gives each character its number.
var codePoints = weights{{step: 1, weights: []rune{0}}}

func loadWeights(name string) (all weights) {
	data, _ := files.ReadFile("weights/" + name + ".gz") // gzip refuses a missing file too
	plain, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		panic(err)
	}
	in := bufio.NewReader(plain)
	next := func() rune {
		n, _ := binary.ReadUvarint(in) // it is 0 at the end
		return rune(n)
	}
	for first, length := rune(0), next(); length > 0; first, length = first+length, next() {
		r := run{first: first, step: next()}
		for range next() {
			r.weights = append(r.weights, next())
		}
		all = append(all, r)
	}
	return all
}

// appendOf appends the weights of a character. An ignorable one has none.
func (w weights) appendOf(to []rune, c rune) []rune {
	r := &w[sort.Search(len(w), func(i int) bool { return w[i].first > c })-1]
	to = append(to, r.weights...)
	if r.step != 0 {
		to[len(to)-1] += r.step * (c - r.first)
	}
	return to
}
