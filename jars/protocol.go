package jars

// This file declares the protocol between Go and the JVM. "make jars-runner" generates Protocol.java from it: opMain
// becomes OP_MAIN, and each struct becomes a record that reads and writes itself. Records and entries of state are too
// frequent for structs, so comments give their layout.

// headerBytes is the size of a frame without its body.
const headerBytes = 5

// socketBytes is the send buffer that each side asks for, so that a usual frame is written without waiting for the reader.
const socketBytes = 524288

// A frame is the length of its body in 4 bytes, an operation in 1, and the body. Numbers are big-endian, and strings
// follow their length in 4 bytes. A session has one request in flight. The JVM answers with any number of partial
// replies, and then replyDone or replyFailed. Only replyWake comes unasked. Both sides are of one release, so the
// protocol has no version.
const (
	opMain       = iota + 1 // mainRequest → a call, or nothing when main() has returned
	opAnswer                // to a call: success, bytes → as opMain. Or to replyGet or replyScan, within their request
	opStart                 // of coordinators: startRequest → elements
	opCoordinate            // elements → elements
	opOpen                  // openRequest, restored operator state → openReply
	opInput                 // elements → a byte if the watermark has to wait; also runs the timers that are due
	opEvent                 // from the coordinator
	opPoll                  // most records → outcome, records so far
	opFinish                // the input has ended → a byte if it has to be repeated
	opSnapshot              // snapshotRequest → snapshotReply
	opCompleted             // checkpoint
	opClose                 // the job's last checkpoint is complete
	opLookup                // first: lookupRequest. Then keys → for each, a count and rows
	opExport                // a part of a savepoint → replyOutput with a filePart, for each piece of Flink's files
	opFull                  // whether the subtask's outputs are full
	opEndInput              // an input that has ended before the others
	opAborted               // checkpoint
	opListen                // the ticket of a subtask's first eventRequest; it begins the session that takes the subtask's responses
	opRespond               // ticketed
)

const (
	replyDone    = iota + 1
	replyFailed  // failure; it ends the session
	replyOutput  // elements
	replyChanges // of keyed state: table, and then key, present, value
	replyGet     // table, keys → present and value, for at least the first key
	replyScan    // table, prefix that begins with a key group → entries visited, keys
	replyEvent   // to the coordinator
	replyMetrics // a metricReport for each
	replyBlocked // whether the chain takes no input until an event comes
	replyPaused  // 64 bits, for the inputs that have elements which the operator has not selected yet
	replyWake    // a timer is due, a source has records, or a coordinator has elements
)

// The calls of a program. Each begins with the number of a job.
const (
	callSubmit      = iota // a job as JSON → number, ID
	callAwait              // → a byte if the job has ended
	callState              // → its name
	callCancel             // → nothing
	callSavepoint          // directory, stop, drain → location
	callSQL                // a request of a table environment → its reply
	callCoordinator        // request → response
)

// The elements of opCoordinate and of its reply.
const (
	coordinateEvent    = iota // envelope
	coordinateSnapshot        // checkpoint; in a reply also the state of each vertex
	coordinateEnded           // checkpointEnd
)

// The first byte of an event between a subtask and the coordinator.
const (
	eventHello        = iota // the first in each direction; the coordinator's has its offset
	eventOperator            // step, Flink's OperatorEvent
	eventAccumulators        // final, their values
	eventCollect             // ticket, and a request of executeAndCollect or its response
	eventRequest             // ticketed, from a subtask that may wait for the response
	eventResponse            // ticketed
)

// The elements of opInput and replyOutput.
const (
	elementRecord         = iota // the input, or the output and the key group; time, bytes
	elementWatermark             // time, idle
	elementInputWatermark        // input, time, idle
)

// The first byte of opExport.
const (
	exportTable    = iota // exportedTable, which the JVM reads with replyGet and replyScan
	exportEntry           // subtask, an entry of operator state
	exportMetadata        // exportedJob → the names of the states whose kind is a guess
)

// How far a subtask was at a snapshot. Checkpoints store it with the operator state.
const (
	endingNone      = iota
	endingEnded     // its input had ended
	endingConcluded // the same, at the job's last checkpoint
	endingDrained   // a source was cut short for the job's last checkpoint, and continues after a restore
)

// The outcomes of opPoll.
const (
	pollMore = iota
	pollIdle
	pollEnded
)

// The kinds in replyMetrics. Counters and meters come as their change.
const (
	metricCounter = iota
	metricGauge
	metricLate
	metricMeter
)

// The structs below are messages. Their fields follow each other. An int has 4 bytes, and a slice follows its length.

type mainRequest struct {
	MainClass, Dir  string
	Detached, Check bool
	Arguments       []string
	Settings        []setting
}

type setting struct{ Key, Value string }

type startRequest struct {
	Fresh       bool   // the job has no checkpoint of Weir yet
	Parallelism []int  // by vertex
	States      []byte // the ID and the state of each coordinator
	Checkpoint  int64
}

// place identifies a subtask. Attempts count from 0.
type place struct {
	Task                                          string
	MaxParallelism, Subtask, Parallelism, Attempt int
}

type openRequest struct {
	Vertex               int
	Place                place
	Batch, DropUnclaimed bool
	Fresh                bool
	Parallelism          []int // by vertex
}

type openReply struct {
	WantsFull      bool // the chain measures idleness, and needs opFull
	SeparateInputs bool // it takes elementInputWatermark in place of the merged watermark
}

// ticketed is a request to the job's coordinator, or its response. Only Requests.java reads the content.
type ticketed struct {
	Ticket  int64
	Content []byte
}

type lookupRequest struct {
	Query, Number int
	Place         place
}

type snapshotRequest struct {
	Checkpoint int64
	Last       bool // the job ends with it
}

type snapshotReply struct {
	OperatorState []byte
	Position      int64 // a checksum of the head's part
}

// envelope is an event on its way from or to a subtask.
type envelope struct {
	Vertex, Subtask int
	Event           []byte
}

type checkpointEnd struct {
	Checkpoint int64
	Completed  bool
}

// exportedTable is the keyed state of an operator in one subtask. Groups is the maximum parallelism.
type exportedTable struct {
	Operator                     string
	Subtask, Parallelism, Groups int
}

type exportedJob struct {
	Checkpoint int64
	Operators  []exportedOperator
}

type exportedOperator struct {
	OnWeir, OnFlink     string // its IDs
	Parallelism, Groups int
	Finished            bool
	Coordinator         [][]byte // its state, if it has one
}

type filePart struct {
	Name  string
	Bytes []byte
	Last  bool
}

type metricReport struct {
	Kind  int
	Name  string
	Value int64
}

type failure struct {
	Permanent, Outage bool
	Message           string
}
