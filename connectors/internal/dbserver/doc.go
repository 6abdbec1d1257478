// Package dbserver connects to PostgreSQL and MySQL for the readers and writers of package database, and for change data capture.
//
// Read in this order: server.go (the address), retry.go (which errors are temporary), silence.go (how a dead connection is told from a
// slow query).
//
//	I1  No error and no String shows the password.
package dbserver
