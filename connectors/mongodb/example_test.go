package mongodb_test

import (
	"context"
	"fmt"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/weirstream/weir/connectors/mongodb"
)

type Order struct {
	ID        int64  `bson:"_id"`
	Status    string `bson:"status"`
	Cancelled bool   `bson:"-"`
}

var shop = mongodb.Server{URI: "mongodb://127.0.0.1:27017"}

func ExampleSource() {
	source := mongodb.Source(mongodb.SourceConfig[Order]{
		Server: shop, Database: "shop", Collection: "orders", Filter: bson.M{"status": "paid"},
	})
	fmt.Println(source.Check(), source.Bounded()) // it does not connect
	// Output: <nil> true
}

func ExampleChanges() {
	source := mongodb.Changes(mongodb.ChangesConfig[Order]{Server: shop, Database: "shop", CollectionPattern: `orders_\d+`})
	fmt.Println(source.Check(), source.Bounded())
	// Output: <nil> false
}

func ExampleSink() {
	sink := mongodb.Sink(mongodb.SinkConfig[Order]{
		Server: shop, Database: "shop", Collection: "open_orders",
		Encode: func(o *Order, w *mongodb.Write) error {
			if o.Cancelled {
				w.Action = mongodb.Delete
			}
			return nil
		},
	})
	fmt.Println(sink.Check())
	// Output: <nil>
}

func ExampleNewLookup() {
	orders, err := mongodb.NewLookup[Order](mongodb.LookupConfig{Server: shop, Database: "shop", Collection: "orders"})
	if err != nil {
		panic(err)
	}
	defer func() { _ = orders.Close() }()
	found, err := orders.Find(context.Background(), 42)
	fmt.Println(found, err)
}
