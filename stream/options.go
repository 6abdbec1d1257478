package stream

import "github.com/weirstream/weir/jobgraph"

// Option configures an operator. Every function that adds an operator takes options as its last arguments.
type Option func(*jobgraph.Node)

// Name sets the name that is shown in the live view, in logs and in errors.
func Name(name string) Option { return func(n *jobgraph.Node) { n.Name = name } }

// UID sets the stable identifier by which the operator's state is matched when a modified job is restored. Set it on
// every stateful operator of a long-lived job.
func UID(uid string) Option { return func(n *jobgraph.Node) { n.UID = uid } }

// Parallelism sets the number of subtasks of this operator, overriding the job's.
func Parallelism(p int) Option { return func(n *jobgraph.Node) { n.Parallelism = p } }

// MaxParallelism sets the number of key groups, which is the highest parallelism at which the operator's state can be
// restored. It cannot be changed once state exists. The default is 128.
func MaxParallelism(p int) Option { return func(n *jobgraph.Node) { n.MaxParallelism = p } }

// SlotSharingGroup puts the operator into the named group, which has its own slots. Downstream operators inherit the
// group unless they set one. Operators of a group share slots: slot i runs subtask i of each.
func SlotSharingGroup(name string) Option { return func(n *jobgraph.Node) { n.Group = name } }

// DisableChaining prevents the operator from being chained to its upstream or downstream neighbors.
func DisableChaining() Option {
	return func(n *jobgraph.Node) { n.NoChainBefore, n.NoChainAfter = true, true }
}

// StartNewChain prevents the operator from being chained to its upstream neighbor.
func StartNewChain() Option { return func(n *jobgraph.Node) { n.NoChainBefore = true } }
