// Package suspicion decides when stored data that seems damaged counts as damaged. A network, a cache or a replica may give
// one bad answer for each file, so only a finding that repeats confirms damage. All of it is in suspicion.go.
package suspicion
