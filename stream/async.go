package stream

import (
	"errors"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/operators"
)

// AsyncSpec configures Async: the function that queries an external service for each record, how many calls run at
// once, the order of results, and what happens when a call fails.
//
//	Call func(ctx context.Context, v *I, emit func(O)) error // sends the request and emits its results; runs concurrently
//	AnyOrder bool                                            // emit results as they complete, not in input order
//	Limit int                                                // maximum concurrent calls per subtask
//	Timeout time.Duration                                    // timeout of one attempt
//	Retries int                                              // how often a failed call is retried
//	Pause time.Duration                                      // delay before the first retry
//	Failed func(v *I, err error, emit func(O)) error         // handles a record whose attempts have all failed
//	Codec flow.Codec[I]                                      // encodes in-flight records in checkpoints
type AsyncSpec[I, O any] = operators.AsyncSpec[I, O]

// Async calls an external service for every record, with many requests in flight, and emits the responses. It
// corresponds to Flink's async I/O. In-flight records are saved in checkpoints, and their calls are repeated after a
// failure. Each result has the timestamp of its input record.
func Async[I, O any](s Stream[I], spec AsyncSpec[I, O], opts ...Option) Stream[O] {
	err := spec.Check()
	if spec.Codec == nil {
		var none error
		if spec.Codec, none = codec.For[I](); none != nil {
			err = errors.Join(err, none)
		}
	}
	opts = append([]Option{StartNewChain()}, opts...)
	return then[I, O](s, "async", func() operators.Operator { return operators.NewAsync(spec) }, err, opts)
}
