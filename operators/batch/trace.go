package batch

import "github.com/weirstream/weir/flow"

const storedUntilEnd = "stored until the end of the input; the trace does not continue with the result"

// Account implements operators.Accountable.
func (*operator[O]) Account() (flow.Outcome, string) {
	return flow.Stored, storedUntilEnd
}

// Account implements operators.Accountable.
func (*inTimeOrder[T]) Account() (flow.Outcome, string) {
	return flow.Stored, storedUntilEnd
}
