package aggregate

import (
	"encoding/binary"
	"math"
	"math/big"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
)

// This file encodes the exact accumulators of exactsum.go. A job must read both those and the ordinary, rounded accumulators (Sum and
// Spread), whether it has Call.Exact or not. So each encoding begins with a rounded accumulator. If more follows, the count in that head
// is an impossible value, a mark:
//
//	a sum that fits one float   Sum{high, n}
//	a sum in two floats         Sum{high, markNarrow}, n, low
//	any other sum               Sum{0, markWide}, n, an exactFloat
//	a variance                  Spread{N: markWide}, n, the exactFloats of the values and of their squares

// markNarrow and markWide are below every real count.
const markNarrow, markWide = math.MinInt64, math.MinInt64 + 1

var sumCodec, spreadCodec = codec.MustFor[Sum[float64]](), codec.MustFor[Spread]()

type exactSumCodec struct{}

func (exactSumCodec) Fingerprint() string { return "exactsum1" }

func (exactSumCodec) Append(buf []byte, a *exactSum) ([]byte, error) {
	switch {
	case a.wide != nil:
		buf, err := sumCodec.Append(buf, &Sum[float64]{N: markWide})
		return a.wide.append(binary.AppendVarint(buf, a.n)), err
	case a.low != 0:
		buf, err := sumCodec.Append(buf, &Sum[float64]{Sum: a.high, N: markNarrow})
		return binary.LittleEndian.AppendUint64(binary.AppendVarint(buf, a.n), math.Float64bits(a.low)), err
	}
	return sumCodec.Append(buf, &Sum[float64]{Sum: a.high, N: a.n})
}

func (exactSumCodec) Read(buf []byte, a *exactSum) ([]byte, error) {
	var head Sum[float64]
	*a = exactSum{}
	buf, err := sumCodec.Read(buf, &head)
	if err != nil {
		return nil, err
	}
	if isFinite(head.Sum) {
		a.high = head.Sum
	} else {
		a.widen().lose(head.Sum)
	}
	a.n, buf, err = readCount(buf, head.N)
	switch {
	case err != nil || head.N > markWide:
		return buf, err
	case head.N == markWide:
		return a.widen().read(buf)
	case len(buf) < 8:
		return nil, errDamagedSum
	}
	a.low = math.Float64frombits(binary.LittleEndian.Uint64(buf))
	return buf[8:], nil
}

// readCount returns the count of a rounded accumulator, or the one that follows if that is a mark.
func readCount(buf []byte, stored int64) (n int64, rest []byte, _ error) {
	if stored > markWide {
		return stored, buf, nil
	}
	n, size := binary.Varint(buf)
	if size <= 0 {
		return 0, nil, errDamagedSum
	}
	return n, buf[size:], nil
}

type exactSpreadCodec struct{}

func (exactSpreadCodec) Fingerprint() string { return "exactspread1" }

func (exactSpreadCodec) Append(buf []byte, a *exactSpread) ([]byte, error) {
	buf, err := spreadCodec.Append(buf, &Spread{N: markWide})
	return a.squares.append(a.values.append(binary.AppendVarint(buf, a.n))), err
}

func (exactSpreadCodec) Read(buf []byte, a *exactSpread) ([]byte, error) {
	var head Spread
	*a = exactSpread{}
	buf, err := spreadCodec.Read(buf, &head)
	if err == nil {
		a.n, buf, err = readCount(buf, head.N)
	}
	switch {
	case err != nil:
	case head.N == markWide:
		buf, err = a.values.read(buf)
		if err == nil {
			buf, err = a.squares.read(buf)
		}
	case isFinite(head.Mean) && isFinite(head.Squares):
		mean := big.NewFloat(head.Mean)
		addTo(&a.values.finite, product(mean, bigCount(a.n)))
		addTo(&a.squares.finite, product(mean, &a.values.finite))
		a.squares.add(head.Squares, 1)
	default:
		a.values.lose(math.NaN())
	}
	return buf, err
}

// roundingCodec is the codec of a rounded accumulator R that also reads its exact form E.
type roundingCodec[R, E any] struct {
	flow.Codec[R]
	exact flow.Codec[E]
	count func(*R) int64
	round func(*E) R
}

func (c roundingCodec[R, E]) Read(buf []byte, a *R) ([]byte, error) {
	rest, err := c.Codec.Read(buf, a)
	if err != nil || c.count(a) > markWide {
		return rest, err
	}
	var exact E
	rest, err = c.exact.Read(buf, &exact)
	if err == nil {
		*a = c.round(&exact)
	}
	return rest, err
}

var (
	roundedSumCodec = roundingCodec[Sum[float64], exactSum]{
		sumCodec, exactSumCodec{}, func(a *Sum[float64]) int64 { return a.N }, (*exactSum).rounded,
	}
	roundedSpreadCodec = roundingCodec[Spread, exactSpread]{
		spreadCodec, exactSpreadCodec{}, func(a *Spread) int64 { return a.N }, (*exactSpread).rounded,
	}
)
