// Package sql embeds SQL in Go jobs. It turns streams into tables and query results into streams, and lets SQL call Go
// functions.
//
//	type Order struct {
//		Customer string  `json:"customer"`
//		Amount   float64 `json:"amount"`
//	}
//
//	type Total struct {
//		Customer string    `json:"customer"`
//		End      time.Time `json:"window_end"`
//		Amount   float64   `json:"amount"`
//	}
//
//	env := sql.NewEnvironment(job)
//	sql.Table(env, "orders", orders, sql.Rowtime("ts"))
//	totals := sql.Query[Total](env, `
//		SELECT customer, window_end, SUM(amount) AS amount
//		FROM TABLE(TUMBLE(TABLE orders, DESCRIPTOR(ts), INTERVAL '1' HOUR))
//		GROUP BY customer, window_start, window_end`)
//	totals.To(print.Sink[Total](os.Stdout, nil))
//
// [Environment] is the counterpart of Flink's StreamTableEnvironment, [Table] of fromDataStream, and [QueryChanges] of
// toChangelogStream.
//
// SQL and Go operators form a single job graph. Records pass between them directly, and checkpoints, savepoints and
// parallelism work as in any other job. As in package stream, errors are reported by the job's Build method, or when
// the job runs. Package table builds the same queries from Go values.
//
// # Types
//
// The columns of a struct type are its exported fields, named by their json tags or else by the field names. Any other
// type has a single column, f0.
//
//	bool                               BOOLEAN
//	int8, int16, int32, int64 and int  TINYINT, SMALLINT, INT, BIGINT
//	uint8, uint16, uint32, uint64      SMALLINT, INT, BIGINT, DECIMAL(20, 0)
//	float32, float64                   FLOAT, DOUBLE
//	string, []byte                     STRING, BYTES
//	time.Time                          TIMESTAMP_LTZ(6)
//	stream.Time                        TIMESTAMP_LTZ(3)
//	time.Duration                      INTERVAL, in milliseconds
//	a pointer                          the element's type, nullable
//	a slice, a map, a struct           ARRAY, MAP, ROW
//
// A result column is converted to its field's type wherever Flink would cast implicitly: INT to int64, DECIMAL to
// float64, and TIMESTAMP to time.Time in the session's time zone. Other conversions need a CAST in the query.
//
// # Reading the source
//
// Reading order: environment.go, inspect.go, function.go, rows.go (conversion between records and column batches). The
// package runs in the user's program before the job starts; only the operators in rows.go run in subtasks.
package sql
