// Package membership tracks the live nodes of a cluster by gossip. Gossip is only a hint: a node that is declared dead
// may be alive behind a partition, and one that is declared alive may be hung.
//
// The library memberlist probes the other nodes, and tells the delegate what it finds. [Membership] passes those
// findings through the table of members, which turns them into ordered events: joined, left or dead. A member that
// answers a direct ping is not announced as dead. A lost member is contacted again until it returns or is forgotten, so
// a partition heals by itself.
//
// Reading order: config.go, membership.go (Start, Members, Leave), delegate.go (memberlist's callbacks), table.go (the
// pure state machine of a member), verdict.go (pauses and refused connections), rejoin.go (partitions), twin.go (copies
// of a node), keys.go and message.go (encryption and key rotation), link.go and guard.go (the network), gossiplog.go
// (forwarding memberlist's log).
//
// memberlist has its own goroutines, and calls the delegate from them while holding its locks. Membership adds three
// goroutines: one processes what the delegate has recorded and calls Config.Events, one rejoins lost members, and one
// calls those of earlier processes. A member in doubt has one more. Close stops them all. Invariants:
//
//	I1  Nothing is called while memberlist's locks are held: the delegate records what it sees and returns.
//	I2  Events are ordered and complete. A Joined member is Left or Dead before it joins again, and Members is the
//	    sum of the events. Left may follow Dead if the leave message arrives late.
//	I3  A member of another cluster is never admitted. A node without a cluster joins the first one that it meets.
//	I4  A member that was lost without leaving is contacted again until it returns or is forgotten.
//	I5  Key material is never logged.
//	I6  A member that answers a direct ping is not announced as dead.
//	I7  Of two running processes with one node id, the later one is told to end, if possible before it joins.
package membership
