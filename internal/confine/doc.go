// Package confine limits the files that connectors may use in a node's own process.
//
// A node installs Rules, and connectors call Check with each path that a user has chosen. Files are compared by identity, so symbolic
// links, hard links and case-insensitive file systems do not matter. A path is checked before it is opened: the rules do not hold against
// a local user who changes links at the same time. A process without rules allows everything. All functions are safe for concurrent use.
//
// Read rules.go, then walk.go and protect.go. hosts.go limits the hosts of HTTP requests.
package confine
