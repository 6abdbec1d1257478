// Package schema reads stored state without the program that wrote it, and converts it when its types have changed.
//
// Each section of a snapshot names its format, such as entries1(w1:string,w1:struct{N int64}). The name has the types of keys and values, field by
// field. This package parses such names. Package savepoint describes the bytes, and docs/operate/savepoints.md says
// which changes of a type are allowed.
//
// Read in this order: type.go (a type, and where a value ends), parse.go (the names of types), layout.go (how entries stand in a section),
// json.go, convert.go (from one type to another), migration.go (from one section to another), family.go (Avro and its like), key.go, list.go.
//
// Nobody runs it. Types and layouts do not change once they are parsed, so any goroutine may use them.
//
//	I1  Bytes that cannot be read give an error, never a wrong value. Type.cut checks them; all other code works on checked bytes.
//	I2  A conversion keeps the value of every field that both types have.
//	I3  A conversion keeps different keys different, and keeps the hash of a key.
package schema
