package pipeline

import "math/bits"

// prime is the modulus of all checksums.
const prime = 1<<61 - 1

func addMod(a, b uint64) uint64 {
	if a+b >= prime {
		return a + b - prime
	}
	return a + b
}

func mulMod(a, b uint64) uint64 {
	high, low := bits.Mul64(a, b)
	return addMod((high<<3|low>>61)%prime, low&prime%prime)
}

func inverseMod(a uint64) uint64 {
	result := uint64(1)
	for e := uint64(prime - 2); e > 0; e, a = e>>1, mulMod(a, a) {
		if e&1 == 1 {
			result = mulMod(result, a)
		}
	}
	return result
}

// checksums finds the keys whose rows differ between two tables, in one pass over each, in any order and in fixed memory.
//
// It divides the hashes of the keys into ranges, in three independent ways, and keeps the checksums of each range: those of the source
// minus those of the target. Equal rows cancel. A range with one differing key reveals it, and removing that key from its other two
// ranges reveals more. This is an invertible Bloom lookup table, with the hash of a row as the weight of its key.
type checksums struct{ ranges [3][]checksum }

// checksum has the sums of weight, weight × key and weight × scrambled key.
type checksum struct{ weights, keys, checks uint64 }

// newChecksums makes n ranges of each kind. They reveal up to about 2.4 n keys.
func newChecksums(n int) *checksums {
	return &checksums{[3][]checksum{make([]checksum, n), make([]checksum, n), make([]checksum, n)}}
}

// scramble is the finalizer of SplitMix64, with a seed for each use.
func scramble(key uint64, use int) uint64 {
	x := key + uint64(use+1)*0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

func (c *checksums) rangeOf(key uint64, way int) *checksum {
	at, _ := bits.Mul64(scramble(key, way), uint64(len(c.ranges[way])))
	return &c.ranges[way][at]
}

func (c *checksums) checkOf(key uint64) uint64 { return scramble(key, len(c.ranges)) % prime }

// add adds a row of the source, or subtracts one of the target. key must be below prime.
func (c *checksums) add(key, row uint64, ofTarget bool) {
	weight := row%(prime-1) + 1
	if ofTarget {
		weight = prime - weight
	}
	c.addWeight(key, weight)
}

func (c *checksums) addWeight(key, weight uint64) {
	keys, checks := mulMod(weight, key), mulMod(weight, c.checkOf(key))
	for way := range c.ranges {
		r := c.rangeOf(key, way)
		*r = checksum{addMod(r.weights, weight), addMod(r.keys, keys), addMod(r.checks, checks)}
	}
}

// differing returns the keys that differ, and reports whether those are all. It leaves c empty.
func (c *checksums) differing() (keys []uint64, all bool) {
	var next []*checksum
	for way := range c.ranges {
		for i := range c.ranges[way] {
			for next = append(next, &c.ranges[way][i]); len(next) > 0; {
				r := next[len(next)-1]
				next = next[:len(next)-1]
				if r.weights == 0 {
					continue
				}
				key := mulMod(r.keys, inverseMod(r.weights))
				if mulMod(r.weights, c.checkOf(key)) != r.checks {
					continue
				}
				c.addWeight(key, prime-r.weights)
				keys, next = append(keys, key), append(next, c.rangeOf(key, 0), c.rangeOf(key, 1), c.rangeOf(key, 2))
			}
		}
	}
	return keys, c.reset()
}

// reset empties c, and reports whether it was empty.
func (c *checksums) reset() (wasEmpty bool) {
	wasEmpty = true
	for _, ranges := range c.ranges {
		for i := range ranges {
			if ranges[i] != (checksum{}) {
				ranges[i], wasEmpty = checksum{}, false
			}
		}
	}
	return wasEmpty
}
