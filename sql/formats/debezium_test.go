package formats

import (
	"fmt"
	"testing"
)

func TestDebeziumLogicalTypes(t *testing.T) {
	const connect, debezium = `"name":"org.apache.kafka.connect.data.`, `"name":"io.debezium.`
	const cents = connect + `Decimal","parameters":{"scale":"2"}`
	for _, c := range []struct{ column, schema, value, want string }{
		{"DECIMAL(10, 2)", cents, `"BNI="`, "12.34"},
		{"DECIMAL(10, 2)", cents, `"+y4="`, "-12.34"},
		{"DECIMAL(10, 2)", cents, `"1234"`, "-26588.24"}, // base64 that looks like a number
		{"DECIMAL(10, 2)", cents, `12.34`, "12.34"},      // decimal.format = NUMERIC
		{"DECIMAL(10, 2)", cents, `null`, "NULL"},
		{"DECIMAL(10, 2)", `"type":"string"`, `"1234"`, "1234.00"},
		{"DOUBLE", cents, `"\/w=="`, "-0.01"},
		{"STRING", cents, `"BNI="`, "BNI="},
		{"DECIMAL(20, 0)", connect + `Decimal","parameters":{"scale":"0"}`, `"AP//////////"`, "18446744073709551615"},
		{"DECIMAL(10, 3)", debezium + `data.VariableScaleDecimal"`, `{"scale":1,"value":"BNI="}`, "123.400"},
		{"ARRAY<DECIMAL(5, 2)>", `"items":{` + cents + `}`, `["BNI=",null]`, "[12.34, NULL]"},
		{"DATE", debezium + `time.Date"`, `20000`, "2024-10-04"},
		{"DATE", connect + `Date"`, `-1`, "1969-12-31"},
		{"INT", debezium + `time.Date"`, `20000`, "20000"},
		{"TIME(0)", debezium + `time.MicroTime"`, `3723000000`, "01:02:03"},
		{"TIME(0)", connect + `Time"`, `3723000`, "01:02:03"},
		{"TIMESTAMP(3)", debezium + `time.Timestamp"`, `-1`, "1969-12-31 23:59:59.999"},
		{"TIMESTAMP(6)", debezium + `time.MicroTimestamp"`, `1728000000000001`, "2024-10-04 00:00:00.000001"},
		{"TIMESTAMP(9)", debezium + `time.NanoTimestamp"`, `1728000000000000001`, "2024-10-04 00:00:00.000000001"},
		{"TIMESTAMP_LTZ(3)", debezium + `time.ZonedTimestamp"`, `"2024-10-04T02:00:00.5+02:00"`, "2024-10-04 00:00:00.500"},
		{"BOOLEAN", `"type":"int16"`, `1`, "TRUE"},
	} {
		row := `{"v":` + c.value + `,"other":"a\"b"}`
		line := fmt.Sprintf(`{"schema":{"fields":[{"field":"after","fields":[{"field":"v",%s}]}]},`+
			`"payload":{"before":%s,"after":%[2]s,"op":"u"}}`, c.schema, row)
		for _, iso := range []bool{false, true} {
			expect(t, Changes(Debezium, JSONOptions{ISO8601: iso}, true), schemaOf(t, "v "+c.column), []string{line}, "-U "+c.want+"; +U "+c.want)
		}
	}
}

// The index of a message outlives those of its rewritten rows, or a message of many envelopes would take quadratic time.
func TestMessageIsIndexedOnce(t *testing.T) {
	var x indexed
	message := []byte(`{"a":1} {"a":2}`)
	x.locate(message)
	for range 2 {
		for _, row := range []string{`{"before":1}`, `{"after":1}`} {
			if at := x.locate([]byte(row)); at != 0 || string(x.Text()) != row {
				t.Fatalf("%s is at %d of %s", row, at, x.Text())
			}
		}
		if at := x.locate(message[8:]); at != 8 || string(x.Text()) != string(message) {
			t.Fatalf("the second envelope is at %d of %s", at, x.Text())
		}
	}
	line := `{"schema":{"fields":[{"field":"after","fields":[{"field":"d","name":"io.debezium.time.Date"}]}]},` +
		`"payload":{"before":null,"after":{"d":%d},"op":"c"}}`
	expect(t, Changes(Debezium, JSONOptions{}, true), schemaOf(t, "d DATE"), []string{fmt.Sprintf(line+line, 0, 1), fmt.Sprintf(line, 2)},
		"+I 1970-01-01; +I 1970-01-02; +I 1970-01-03")
}
