// Package spancontext exposes the span of a traced record to code that uses the OpenTelemetry API. A subtask calls it
// when a user function asks for the context of a traced record. It links only the API, not the SDK. All of it is in
// spancontext.go.
package spancontext
