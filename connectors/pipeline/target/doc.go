// Package target is for adding a sink to pipelines, in any module. Describe the sink with a [Spec], and pass that to
// pipeline.RegisterSink in an init function. Package targettest has the contract test.
//
// A sink says what its targets are: see [Kind]. For a mirror or an archive it implements [Tables], and applies the [Step] values that
// Weir plans. For a log it is an ordinary connectors.Sink of [Change] records. In both cases Weir applies schema.change.behavior, routes
// and transforms, and stops a table that the sink cannot take.
//
// Reading order: kind.go, spec.go, tables.go, log.go, tls.go.
package target
