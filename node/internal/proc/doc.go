// Package proc has what all parts of a node or a worker process build on. It knows none of those parts.
//
// scope.go and errands.go have the identity and the lifetime of a process, and loops.go and port.go start its services.
// credentials.go and storage.go open its certificates and its checkpoint store. The other files measure the machine and the executable.
package proc
