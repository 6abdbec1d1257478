package web

import (
	"time"

	"github.com/weirstream/weir/flow"
)

// Actor is one actor of a process. Numbers that a kind does not have are 0.
type Actor struct {
	// PID is address/name, unique in the cluster.
	PID    string `json:"pid"`
	Parent string `json:"parent,omitempty"` // PID; "" for a root
	// Kind is jobmanager, job, taskmanager, slot, subtask, enumerator and so on.
	Kind string `json:"kind"`
	// Name is for people: the job's, the vertex' with its index.
	Name    string `json:"name"`
	State   string `json:"state"`
	Attempt int64  `json:"attempt"`
	Job     string `json:"job,omitempty"`
	// Member is the process it lives in. The API fills it in.
	Member string `json:"member"`
	// Mailbox is the number of messages that wait.
	Mailbox   int `json:"mailbox"`
	Lanes     int `json:"lanes"`
	HeldLanes int `json:"held-lanes"` // by a barrier
	// Credit is the least over its outputs, in frames; 0 closes the gate. Outputs is how many there are.
	Credit  int `json:"credit"`
	Outputs int `json:"outputs"`
	// Busy is the share of the recent time, 0 to 1.
	Busy          float64 `json:"busy" range:"0,1"`
	Backpressured float64 `json:"backpressured" range:"0,1"`
	// Last names the kind of the last message, LastTime says when it was taken.
	Last     string    `json:"last,omitempty"`
	LastTime flow.Time `json:"last-time" schema:"time"`
	Restarts int64     `json:"restarts"`
	// Query is set for the kind query.
	Query *RunningQuery `json:"query,omitempty"`
}

// ActorDetail is an Actor with what there is behind it.
type ActorDetail struct {
	Actor
	Inputs   []Lane         `json:"inputs"`   // by number
	Channels []Output       `json:"channels"` // by number
	Events   []ActorEvent   `json:"events"`   // recent ones, oldest first
	History  []ActorRestart `json:"history"`  // recent restarts, oldest first
	Notes    []string       `json:"notes"`    // what else it says of itself
}

// Lane is one input of a subtask's mailbox.
type Lane struct {
	Number int    `json:"number"`
	From   string `json:"from"` // the subtask at the other end
	Remote bool   `json:"remote"`
	Frames int    `json:"frames"` // that wait
	Limit  int    `json:"limit"`
	Held   bool   `json:"held"`
	Ended  bool   `json:"ended"`
	// Watermark of the lane.
	Watermark flow.Time `json:"watermark" schema:"time"`
}

// Output is one channel to another subtask.
type Output struct {
	Number int    `json:"number"`
	To     string `json:"to"`
	Remote bool   `json:"remote"`
	Credit int    `json:"credit"`
	// Waiting frames have no credit yet.
	Waiting int   `json:"waiting"`
	Sent    int64 `json:"sent"` // frames
}

// ActorEvent is something that happened to an actor.
type ActorEvent struct {
	Time flow.Time `json:"time" schema:"time"`
	Text string    `json:"text"`
}

// ActorRestart is a restart with its cause.
type ActorRestart struct {
	Time    flow.Time `json:"time" schema:"time"`
	Attempt int64     `json:"attempt"` // that ended
	Cause   string    `json:"cause"`
}

// KillMode is how an actor is broken.
type KillMode string

const (
	// Panic makes it panic in its next turn.
	Panic KillMode = "panic"
	// StopActor stops it as if it had ended by itself.
	StopActor KillMode = "stop"
	// Hang makes it do nothing for a while, deaf to all.
	Hang KillMode = "hang"
)

// Kill is how KillActor breaks an actor.
type Kill struct {
	Mode KillMode
	// For is how long it hangs, at most MaxHang.
	For time.Duration
}
