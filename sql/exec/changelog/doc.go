// Package changelog converts between the two encodings of a changing table. In a changelog, a retraction repeats the whole row.
// In an upsert stream, a row replaces the previous one of its key, and a delete needs only the key.
//
// normalize.go turns upserts into a changelog, as Flink's ChangelogNormalize does. Its state is the last row of each key:
//
//	input         state of key 1     output
//	+U (1, a)     (1, a)             +I (1, a)
//	+U (1, b)     (1, b)             -U (1, a), +U (1, b)
//	-D (1)        none               -D (1, b)
//
// materializer.go is Flink's SinkUpsertMaterializer. After an exchange by other columns, the new row of a key may overtake the
// retraction of its old one, which would then delete it from the sink. So the operator stores all rows of each key that are
// not retracted, and emits the one that ON CONFLICT selects.
//
// stabilize.go retracts each row with the values that it was inserted with, when some columns are non-deterministic.
// convert.go is TO_CHANGELOG and FROM_CHANGELOG, which have no state.
//
// State holds packed rows: rows encoded as strings, so that equal rows are equal strings.
//
// observe.go reports retention and traces, and statetext.go prints stored state. The invariants of package exec apply.
package changelog
