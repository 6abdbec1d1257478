package operators

// Op is the kind of a Change.
type Op uint8

// The kinds of changes, named as in Flink's RowKind.
const (
	// Insert adds a row.
	Insert Op = 0
	// UpdateBefore retracts the old version of a row. An UpdateAfter follows.
	UpdateBefore Op = 1
	// UpdateAfter adds the new version of the row that was just retracted.
	UpdateAfter Op = 2
	// Delete retracts a row.
	Delete Op = 3
)

// String returns Flink's short form: +I, -U, +U or -D.
func (o Op) String() string {
	if o > Delete {
		return "?"
	}
	return [...]string{"+I", "-U", "+U", "-D"}[o]
}

// Retracts reports whether the op retracts a row.
func (o Op) Retracts() bool { return o == UpdateBefore || o == Delete }

// Weight returns the op's effect on the number of rows: 1 or -1.
func (o Op) Weight() int64 {
	if o.Retracts() {
		return -1
	}
	return 1
}

// Change is a row that is added to a result or retracted from it. Operators whose results are not final emit changes.
// The result is the multiset of rows that were added and not retracted. A retraction carries the row exactly as it was
// added.
type Change[T any] struct {
	Op    Op
	Value T
}

func (Change[T]) changes() {}

// IsChange reports whether T is a Change.
func IsChange[T any]() bool {
	_, is := any(*new(T)).(interface{ changes() })
	return is
}
