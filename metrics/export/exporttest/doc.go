// Package exporttest is an OTLP receiver for tests, built on the official service definitions. It listens on the
// loopback interface, and ends with its test. All of it is in receiver.go.
package exporttest
