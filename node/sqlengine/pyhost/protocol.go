package pyhost

import "time"

// Protocol is the version of the messages. python/weir/_engine.py has the same number.
const Protocol = 1

// maxWait is the longest time for which a request waits for rows or for the end of a job.
const maxWait = 100 * time.Millisecond

type request struct {
	ID int    `json:"id"`
	Op string `json:"op"`

	Protocol  int               `json:"protocol"`  // open
	Session   int               `json:"session"`   // describe, execute, attach
	Statement string            `json:"statement"` // describe, execute, attach
	Settings  map[string]string `json:"settings"`  // describe, execute, attach: all of them
	Result    int               `json:"result"`    // fetch, ready, wait, status, cancel, stop, close
	Text      bool              `json:"text"`      // fetch: values as they are printed
	Drain     bool              `json:"drain"`     // stop
}

type reply struct {
	ID    int    `json:"id"`
	Error string `json:"error,omitempty"`

	Session  int               `json:"session"`
	Settings map[string]string `json:"settings,omitzero"` // the initial ones, or all after SET and RESET

	// Kind is query, insert, rows (of SHOW and the like), text (of EXPLAIN), or ok.
	Kind    string  `json:"kind,omitempty"`
	Columns []field `json:"columns,omitzero"`
	// Times has ROWTIME or PROCTIME for each time attribute of a described query.
	Times map[string]string `json:"times,omitempty"`
	// Statement is the described statement without its semicolon, and Definitions a digest of the tables it names.
	Statement   string `json:"statement,omitempty"`
	Definitions string `json:"definitions,omitempty"`

	Result int      `json:"result,omitempty"`
	Job    string   `json:"job,omitempty"`
	Sinks  []string `json:"sinks,omitempty"` // the full names of the tables that an INSERT writes
	// FlinkJob is the job's ID in Flink's form.
	FlinkJob string `json:"flinkJob,omitempty"`
	// Rows begin with their change kind: 0 to 3 for +I, -U, +U and -D.
	Rows      [][]any `json:"rows,omitempty"`
	Done      bool    `json:"done"`
	Status    string  `json:"status,omitempty"`
	Savepoint string  `json:"savepoint,omitempty"`
}
