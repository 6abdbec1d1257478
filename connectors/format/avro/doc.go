// Package avro reads and writes records as Avro has them: in messages, alone or behind the header of a schema registry, and
// in object container files.
//
// For users:
//
//	avro.Messages[Order]()                                 // every message is one datum of Order's schema
//	avro.Messages[Order](avro.SingleObject())              // with the fingerprint of its schema in front
//	avro.Native(schema)                                    // map[string]any, as goavro has it
//	avro.Registered[Order](registry, "orders-value")       // as Confluent's serializers write it
//	files.Avro[Order]("orders.avro"), files.AvroSink[Order]("out") // container files, in package files
//
// T is a struct whose fields are tagged avro:"name" where the schema has other names than Go, or map[string]any with a
// Schema. A struct takes the fields that it has, and the rest is skipped without being decoded. Data of another schema than
// the one that is read with follows Avro's rules for evolution: defaults, aliases, wider numbers.
//
// Read in this order: schema.go, evolution.go, messages.go, native.go, registry.go, container.go, write.go, codec.go.
//
// Who runs it: readers and writers of connectors, on their own goroutines. The only calls to elsewhere are those to the
// registry: once for each schema.
package avro
