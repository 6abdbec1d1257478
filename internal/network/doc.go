// Package network is how a node reaches other processes. Gossip, Raft, control messages, records and HTTP all go through
// one Network, so that a test can replace it: see internal/testing/bubble. All of it is in network.go.
package network
