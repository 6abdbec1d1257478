// Package avro reads and writes Avro: bare messages, messages with the header of a Confluent schema registry, and object container
// files.
//
//	avro.Messages[Order]()                           // each message is one datum of Order's schema
//	avro.Messages[Order](avro.SingleObject())        // preceded by the fingerprint of the schema
//	avro.Registered[Order](registry, "orders-value") // as Confluent's serializers write it
//	avro.Native(schema)                              // goavro's own values
//	files.Avro[Order]("orders.avro")                 // container files; files.AvroSink writes them
//
// The record type is one of:
//
//   - A struct. Tag a field avro:"name" if the schema calls it something else. Fields that the struct lacks are skipped.
//   - map[string]any. Writing needs a [Schema].
//   - [Row], which holds the fields that [Fields] names. SQL tables use it.
//
// Data that was written with another schema than the reader's follows Avro's rules for evolution: defaults, aliases and promotions.
//
// linkedin/goavro encodes and decodes maps and the Values of rows. A [Cell] is converted directly, because goavro
// allocates each value; one that is invalid or needs a conversion is left to goavro. twmb/avro does what goavro cannot:
// it maps structs, resolves a schema to another for structs, maps and state, and decompresses blocks within a limit.
// The framing of container files is in this package, because readers must split a file and resume inside it.
//
// Read in this order: schema.go, tree.go, wire.go, values.go, logical.go, row.go, cell.go, cellread.go, cellwrite.go,
// messages.go, registry.go, container.go, write.go, codec.go, evolution.go, native.go, state.go, plain.go, schemacache.go.
//
// Connectors run the readers and writers on their own goroutines. The only network calls go to the registry, once for each schema.
package avro
