// Package joinedit describes the state of a multi-way join, so that an edited query can take it over.
//
// Package physical gives each such join a Layout. plan.Compare matches the layouts of two versions of a job, and stores an Edit with the
// new version. Package physical turns that into the operator's opspec.Predecessor. layout.go has both types.
// Other stateful operators have a Layout with only the Origins of origins.go.
//
// Invariants:
//
//	I1  The JSON of an Edit is stored with its job, so its names never change.
//	I2  An Edit is a parameter of a job, and is checked before an operator gets it.
package joinedit
