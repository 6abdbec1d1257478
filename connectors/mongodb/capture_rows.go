package mongodb

import (
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"
)

// rowOf returns the values of a document's row.
func rowOf(doc bson.Raw) ([]*string, error) {
	key, err := keyText(doc.Lookup("_id"))
	if err != nil {
		return nil, fmt.Errorf("the _id of a document: %w", err)
	}
	text, err := bson.MarshalExtJSON(doc, false, false)
	if err != nil {
		return nil, fmt.Errorf("the document with the _id %.200s: %w", key, err)
	}
	return []*string{&key, new(string(text))}, nil
}

var objectIDText = regexp.MustCompile(`^[0-9a-f]{24}$`)

// keyText is described at Capture. An integer has the same text in all numeric types, because the server takes them for one _id.
func keyText(id bson.RawValue) (string, error) {
	switch id.Type {
	case bson.TypeObjectID:
		return id.ObjectID().Hex(), nil
	case bson.TypeString:
		if text := id.StringValue(); !objectIDText.MatchString(text) && !json.Valid([]byte(text)) {
			return text, nil
		}
	case bson.TypeInt32, bson.TypeInt64:
		return strconv.FormatInt(id.AsInt64(), 10), nil
	case bson.TypeDouble:
		if x := id.Double(); x == math.Trunc(x) && x >= math.MinInt64 && x < math.MaxInt64 {
			return strconv.FormatInt(int64(x), 10), nil
		}
	case bson.TypeDecimal128:
		if x, ok := new(big.Rat).SetString(id.Decimal128().String()); ok && x.IsInt() && x.Num().IsInt64() {
			return x.Num().String(), nil
		}
	}
	text, err := bson.MarshalExtJSON(bson.D{{Key: "v", Value: id}}, true, false)
	return strings.TrimSuffix(strings.TrimPrefix(string(text), `{"v":`), "}"), err
}

// parseKey reverses keyText.
func parseKey(text string) (any, error) {
	switch {
	case objectIDText.MatchString(text):
		return bson.ObjectIDFromHex(text)
	case !json.Valid([]byte(text)):
		return text, nil
	}
	var doc bson.Raw
	if err := bson.UnmarshalExtJSON([]byte(`{"v":`+text+"}"), false, &doc); err != nil {
		return nil, fmt.Errorf("cannot parse %.200s as an _id: %w", text, err)
	}
	return doc.Lookup("v"), nil
}
