package format_test

import (
	"fmt"

	"github.com/weirstream/weir/connectors/format"
)

func ExampleJSON() {
	type order struct {
		ID   int
		Item string
	}
	decode, err := format.JSON[order]().Decoder()
	if err != nil {
		panic(err)
	}
	var o order
	ok, err := decode([]byte(`{"id": 7, "item": "bolt"}`), &o)
	fmt.Println(o, ok, err)
	_, err = decode([]byte(`{"id": "seven"}`), &o)
	fmt.Println(err)
	// Output:
	// {7 bolt} true <nil>
	// field ID: a JSON string does not fit int
}

func ExampleWhere() {
	type bid struct {
		Price int
		URL   string
	}
	decode, _ := format.Where(format.JSON[bid](), format.Condition{Field: "Price", Op: ">=", Value: 100}).Decoder()
	for _, message := range []string{`{"price":250,"url":"/a"}`, `{"price":5,"url":never read}`, `{"url":"/c"}`} {
		fmt.Println(decode([]byte(message), new(bid)))
	}
	// Output:
	// true <nil>
	// false <nil>
	// false <nil>
}
