// Package pgwire serves SQL sessions over PostgreSQL's wire protocol. The dialect is Flink's, with the additions of
// parser.Postgres. Queries of the system catalogs go to package pgcatalog. The package decides nothing about access:
// its Gate does.
//
// The server logs a client in, and gives its connection a SQL session. Each text is parsed into statements. A statement
// is a command about the connection, a query of the system catalogs, or SQL for the session. Binding its arguments
// makes a portal, which runs the statement and holds the rest of its result. An output encodes the rows in PostgreSQL's
// types.
//
// Reading order: server.go, login.go, messages.go, statement.go, portal.go. commands.go and settings.go are the
// statements that concern the connection, and copy.go and cursor.go those that wrap a query. snapshot.go is REPEATABLE
// READ. catalog.go and names.go show the tables, and input.go, arrays.go and output.go convert values.
// activity.go shows and ends the statements of other connections, and hangup.go notices a client that has gone.
//
// Each connection has one goroutine, and one more for each query that runs as a job. Invariants:
//
//	I1  No statement is planned or run unless the Gate has admitted it since the last ReadyForQuery.
//	I2  A server with TLS asks for no password, and runs nothing, on a plain connection.
//	I3  An argument is parsed as a value of its type. Only a constant made from that value reaches the statement.
//	I4  Rows have the columns that the client was told of, or the statement fails.
package pgwire
