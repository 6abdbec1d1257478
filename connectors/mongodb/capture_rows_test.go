package mongodb

import (
	"math"
	"testing"

	"go.mongodb.org/mongo-driver/v2/bson"
)

func textOfKey(t *testing.T, id any) string {
	doc, err := bson.Marshal(bson.M{"_id": id})
	if err != nil {
		t.Fatal(err)
	}
	row, err := rowOf(doc)
	if err != nil {
		t.Fatal(err)
	}
	return *row[0]
}

func TestKeysStayApart(t *testing.T) {
	const digits = "0123456789abcdef01234567"
	id, _ := bson.ObjectIDFromHex(digits)
	one, _ := bson.ParseDecimal128("1.00")
	for want, equal := range map[string][]any{
		digits: {id}, `"` + digits + `"`: {digits}, "1": {int32(1), int64(1), 1.0, one}, `"1"`: {"1"}, `"\"1\""`: {`"1"`}, "": {""},
		"a b": {"a b"}, "null": {nil}, `"null"`: {"null"}, `{"$numberDouble":"1.5"}`: {1.5}, "9223372036854775807": {int64(math.MaxInt64)},
		`{"a":{"$numberInt":"1"}}`: {bson.M{"a": 1}}, `{"$binary":{"base64":"AQ==","subType":"00"}}`: {[]byte{1}},
	} {
		parsed, err := parseKey(want)
		if err != nil {
			t.Fatal(err)
		}
		for _, value := range append(equal, parsed) {
			if got := textOfKey(t, value); got != want {
				t.Errorf("%#v has the key %s, want %s", value, got, want)
			}
		}
	}
}
