// Package format turns records into bytes and back: the value of a Kafka message, a line of a file. A connector that carries
// bytes takes a Format, so that every format works with every connector.
//
// For users:
//
//	format.JSON[Order]()   // an object for each record
//	format.Text()          // strings, as they are
//	format.Raw()           // bytes, as they are
//
// For a connector: ask Check before the job runs. Then make one Decoder or Encoder per reader or writer, which one goroutine
// uses at a time:
//
//	decode, err := f.Decoder()
//	...
//	var order Order
//	ok, err := decode(message.Value, &order)
//	switch {
//	case format.IsUnavailable(err): // not the record's fault: try the same bytes again later
//	case err != nil:                // a bad record: reject it, with err as the reason
//	case ok:                        // emit it
//	}
//
// Read in this order: format.go, text.go, json.go, where.go.
//
// Who runs it: readers and writers of connectors, on their own goroutines. Nothing here starts one.
//
// Invariants:
//
//	I1  What a decoder fills in refers to none of the bytes that it was given: they may be written over afterwards.
//	I2  An encoder that fails leaves buf as it was.
package format
