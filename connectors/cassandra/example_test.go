package cassandra_test

import (
	"context"
	"fmt"
	"time"

	"github.com/weirstream/weir/connectors/cassandra"
)

type Reading struct {
	Sensor  string
	At      time.Time `cql:"taken_at"`
	Celsius *float64
	Revoked bool `cql:"-"`
}

var plant = cassandra.Cluster{Hosts: []string{"127.0.0.1:9042"}}

func ExampleSource() {
	source := cassandra.Source(cassandra.SourceConfig[Reading]{Cluster: plant, Keyspace: "plant", Table: "readings"})
	fmt.Println(source.Check(), source.Bounded()) // it does not connect
	// Output: <nil> true
}

func ExampleSink() {
	sink := cassandra.Sink(cassandra.SinkConfig[Reading]{
		Cluster: plant, Keyspace: "plant", Table: "readings", TTL: 30 * 24 * time.Hour,
		Delete: func(r *Reading) bool { return r.Revoked },
	})
	fmt.Println(sink.Check())
	// Output: <nil>
}

func ExampleNewLookup() {
	readings, err := cassandra.NewLookup(cassandra.LookupConfig[Reading]{Cluster: plant, Keyspace: "plant", Table: "readings"})
	if err != nil {
		panic(err)
	}
	defer func() { _ = readings.Close() }()
	found, err := readings.Find(context.Background(), "boiler")
	fmt.Println(found, err)
}
