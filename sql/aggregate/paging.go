package aggregate

import (
	"bytes"
	"encoding/binary"
	"iter"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
)

// Tree is a sorted map from strings to numbers other than 0, in which an operator stores the values of a large accumulator.
type Tree interface {
	// Set gives a key a number, or removes it with 0. It returns the previous number, or 0.
	Set(key string, n int64) int64
	// AddAll adds counts to the numbers of ascending, distinct keys, and replaces each count by the previous number.
	AddAll(keys []string, counts []int64)
	// Ascend returns the entries at or above a key, and Descend those below it. Both begin with the nearest.
	Ascend(from string) iter.Seq2[string, int64]
	Descend(below string) iter.Seq2[string, int64]
}

// Pageable is an accumulator that can keep all its values in a Tree. While it does, it takes rows only between Attach and Detach, and
// cannot be merged unless it is a Combiner. Its result is always available.
type Pageable interface {
	// Size returns the number of values, and whether they are in a tree.
	Size() (n int, paged bool)
	// PageOut passes the entries of a new tree to store, in ascending order.
	PageOut(store func(key string, n int64))
	// PageIn undoes PageOut, and leaves the tree as it is.
	PageIn(t Tree)
	Attach(t Tree)
	Detach()
}

// Postponer is a Pageable whose rows may be added later, and in any order. Both methods need it to be attached.
type Postponer interface {
	// Postpone sends the rows until Detach to a backlog. The size and the result do not reflect them.
	Postpone(to *Backlog)
	// Apply adds the rows of a backlog.
	Apply(b *Backlog)
}

// Combiner is a Pageable into which one that is not paged can be merged while it is attached. So a paged one can be merged in parts.
type Combiner interface {
	Pageable
	Postponer
	// Put adds an entry of a tree to an accumulator that is not paged. like is any accumulator of the same call that has values.
	Put(like Combiner, key string, n int64)
}

// Backlog has the rows that a Postponer has yet to add.
type Backlog struct{ changes []numberChange }

// numberChange adds n to the count of a number.
type numberChange struct{ number, n int64 }

// pagedMarker precedes a stored accumulator that is paged. It is no valid length, so earlier releases refuse the state.
var pagedMarker = bytes.Repeat([]byte{0xff}, binary.MaxVarintLen64+1)

// pageableCodec stores an accumulator A as its part P, which must begin with a map. For a paged one, pagedMarker and a summary S
// come first.
type pageableCodec[A, P, S any] struct {
	plain   flow.Codec[P]
	summary flow.Codec[S]
	split   func(a *A) (*P, **S)
}

func newPageableCodec[A, P, S any](split func(a *A) (*P, **S)) flow.Codec[A] {
	return pageableCodec[A, P, S]{codec.MustFor[P](), codec.MustFor[S](), split}
}

func (c pageableCodec[A, P, S]) Fingerprint() string { return c.plain.Fingerprint() }

func (c pageableCodec[A, P, S]) Append(buf []byte, a *A) (_ []byte, err error) {
	plain, summary := c.split(a)
	if *summary != nil {
		if buf, err = c.summary.Append(append(buf, pagedMarker...), *summary); err != nil {
			return nil, err
		}
	}
	return c.plain.Append(buf, plain)
}

func (c pageableCodec[A, P, S]) Read(buf []byte, a *A) (_ []byte, err error) {
	*a = *new(A)
	plain, summary := c.split(a)
	if rest, paged := bytes.CutPrefix(buf, pagedMarker); paged {
		*summary = new(S)
		if buf, err = c.summary.Read(rest, *summary); err != nil {
			return nil, err
		}
	}
	return c.plain.Read(buf, plain)
}

const intKeyBytes = 8

// intKey returns bytes that compare as integers do.
func intKey(v int64) string {
	return string(binary.BigEndian.AppendUint64(make([]byte, 0, intKeyBytes), uint64(v)^signBit))
}

// intAt decodes the intKey with which a key begins.
func intAt(key string) int64 {
	return int64(binary.BigEndian.Uint64([]byte(key[:intKeyBytes])) ^ signBit)
}

// head returns the first entry, whose number is 0 if there is none.
func head[K any](entries iter.Seq2[K, int64]) (key K, n int64) {
	for key, n = range entries {
		break
	}
	return key, n
}
