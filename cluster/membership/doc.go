// Package membership knows which nodes are there, by gossip.
//
// Read in this order: config.go, membership.go (Start, Members, Leave), delegate.go (what gossip asks and tells, under its
// locks), table.go (pure: what becomes of a member), rejoin.go (partitions), keys.go and message.go (encryption, and its
// rotation over the cluster), link.go and guard.go (the network), gossiplog.go (its log in ours).
//
// Who runs it: memberlist has goroutines of its own and calls the delegate from them, under its locks. Membership adds two:
// one that works off what the delegate has noted and calls Config.Events, and one that rejoins. Close ends all.
//
// Gossip is a hint: a node that is called dead may live on behind a partition, and one that is called alive may hang.
//
//	I1  Nothing is called from under gossip's locks: the delegate notes what it sees and returns.
//	I2  Events come in order and without gaps: a member that is Joined is Left or Dead before it joins again, and Members
//	    is what the events add up to. Left may follow Dead, if the word that it leaves came late.
//	I3  A member of another cluster is never let in, and a node that knows no cluster joins the first that it meets.
//	I4  A member that was lost and has not said that it leaves is called again, until it comes back or is forgotten.
//	I5  Key material is never logged.
package membership
