// Package metastore has the Iceberg catalogs that keep only the location of each table's metadata file: a SQL database,
// Hive Metastore and AWS Glue. Their entries are those of Iceberg's Java library, so both can write to one table.
//
// Read store.go, then jdbc.go, glue.go, and hive.go with hivelock.go and thrift.go. A Store is for one goroutine at a
// time, and connects on first use. Invariants:
//
//	I1  Swap changes the location only if it is still the expected one.
//	I2  No error proves that a change has not happened, because a request may have been repeated on its way.
//	I3  What others have stored in an entry stays. An entry that is no Iceberg table is never changed or dropped.
package metastore
