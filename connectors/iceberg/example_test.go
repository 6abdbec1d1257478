package iceberg_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/weirstream/weir/connectors/iceberg"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

type Order struct {
	ID     int64     `json:"id"`
	Placed time.Time `json:"placed"`
	Status string    `json:"status"`
}

func Example() {
	warehouse, err := os.MkdirTemp("", "warehouse")
	if err != nil {
		log.Fatal(err)
	}
	defer func() { _ = os.RemoveAll(warehouse) }()
	orders := iceberg.Table{Catalog: iceberg.Catalog{Warehouse: warehouse}, Database: "shop", Name: "orders"}
	day := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

	write := stream.NewJob("write")
	stream.From(write, memory.Source([]Order{{1, day, "placed"}, {2, day, "placed"}, {2, day, "paid"}}, nil), stream.NoWatermarks[Order]()).
		To(iceberg.Sink[Order](iceberg.SinkConfig{
			Table: orders, Create: true, Upsert: true, Key: []string{"id"}, Partitioning: []string{"bucket(4, id)"},
		}))

	read, out := stream.NewJob("read"), memory.Collect[Order]()
	second := iceberg.Source[Order](iceberg.SourceConfig{Table: orders}, iceberg.Condition{Column: "id", Op: "=", Value: 2})
	stream.From(read, second, stream.NoWatermarks[Order]()).To(out)

	for _, job := range []*stream.Job{write, read} {
		if _, err := local.Run(context.Background(), job, local.Config{Parallelism: 1}); err != nil {
			log.Fatal(err)
		}
	}
	fmt.Println(out.Values())
	// Output: [{2 2026-03-01 12:00:00 +0000 UTC paid}]
}
