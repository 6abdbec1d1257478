// Package schemaformat has what the SQL formats of a schema registry share, and tells the Kafka catalog the columns of
// a schema. The formats register their schema languages here.
//
// Read language.go, then options.go and text.go. Invariant:
//
//	I1  Making a format, a decoder or an encoder sends no request. The first message does.
package schemaformat
