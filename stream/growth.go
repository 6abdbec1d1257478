package stream

// What operators keep forever, and the cure: see jobgraph.Node.Unbounded.
const (
	everyKey       = "an entry for each key: if new keys keep arriving, use a time window, or ProcessKeyed with WithTTL"
	keysWithoutTTL = "an entry for each key: if new keys keep arriving, use TimeToLive, or a time window"
	everyRecord    = "every record: use TimeToLive on both inputs, IntervalJoin, or a window"
)

// keeps declares the state that the one operator of s never removes.
func (s Stream[T]) keeps(what string) Stream[T] {
	s.up.outputs[0].node.Unbounded = what
	return s
}
