package web

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/security"
)

func init() {
	declare(
		route{
			method: post, path: "/weir/v1/sql", stream: streamSQL, needs: sqlPermission, in: sqlRequest{},
			out: media("application/x-ndjson"),
			doc: "Runs a SQL script in a new session. A query runs on this node until the client disconnects; an INSERT becomes a job. " +
				"The role reader may only query and subscribe to materialized tables.",
			outDoc: "Lines of JSON, each with one of: plan, columns (name, type), rows (op, values as text), job, note, error.",
		},
	)
}

// SQLRunner is a Cluster that runs SQL for the page.
type SQLRunner interface {
	// RunSQL runs a script in a session of its own, until its last statement or ctx has ended. Any goroutine may call send, which waits
	// for a slow client.
	RunSQL(ctx context.Context, script string, send func(SQLMessage)) error
}

var optionalSQLRunner = declareOptional[SQLRunner]("")

// SQLReader is a Cluster that runs SQL for the role reader.
type SQLReader interface {
	// ReadSQL is RunSQL for a user who may only read materialized tables.
	ReadSQL(ctx context.Context, script string, send func(SQLMessage)) error
}

var optionalSQLReader = declareOptional[SQLReader]("")

// SQLChecker is a Cluster that finds syntax errors for the editor of the web UI.
type SQLChecker interface {
	// CheckSQL parses a script, and runs nothing.
	CheckSQL(script string) error
}

var optionalSQLChecker = declareOptional[SQLChecker]("")

// SQLMessage is one line of the answer to POST /weir/v1/sql. One of its fields is set.
type SQLMessage struct {
	// Plan is that of the query whose result follows.
	Plan string `json:"plan,omitempty"`
	// Columns begin a result, and Rows belong to the last that began.
	Columns []SQLColumn `json:"columns,omitempty"`
	Rows    []SQLRow    `json:"rows,omitempty"`
	// Job is the id of a job that an INSERT has started.
	Job string `json:"job,omitempty"`
	// Note says what a statement without a result has done.
	Note string `json:"note,omitempty"`
	// Error ends the script.
	Error string `json:"error,omitempty"`
}

// SQLColumn is a column of a result.
type SQLColumn struct {
	Name string `json:"name"`
	Type string `json:"type"`
}

// SQLRow is a change of a result.
type SQLRow struct {
	Op     string    `json:"op"`     // +I, -U, +U or -D
	Values []*string `json:"values"` // as text; nil is NULL
}

// sqlRequest is the body of POST /weir/v1/sql.
type sqlRequest struct {
	Script string `json:"script"`
	// Check only parses the script, and reports its first syntax error.
	Check bool `json:"check,omitempty"`
}

// Queries run in the node's process, so they need the same right as a SQL job, unless they only read materialized tables.
var (
	submitSQL  = security.Permission{Action: security.Submit, Kind: security.Program, Name: "sql"}
	readTables = security.Permission{Action: security.Read, Kind: security.Cluster}
)

// SessionPermission returns what a new SQL session of a user needs. If its action is Read, the session must be that of a reader.
func SessionPermission(guard *security.Guard, u security.User) security.Permission {
	if guard.Authorize(u, submitSQL, nil) != nil && guard.Authorize(u, readTables, nil) == nil {
		return readTables
	}
	return submitSQL
}

func sqlPermission(r *request) security.Permission {
	if u, known := security.UserOf(r.Context()); known {
		return SessionPermission(r.server.cfg.Guard, u)
	}
	return submitSQL
}

// streamSQL runs a script. A query runs in this process, and ends when the client goes away or loses its permission.
func streamSQL(w http.ResponseWriter, r *request) error {
	var body sqlRequest
	if err := r.decode(&body, true); err != nil {
		return err
	}
	if strings.TrimSpace(body.Script) == "" {
		return Invalidf("the script is empty: send SQL statements")
	}
	runner, ok := optionalSQLRunner.lookup(r.server)
	checker, checks := optionalSQLChecker.lookup(r.server)
	reader, reads := optionalSQLReader.lookup(r.server)
	if !ok || body.Check && !checks || r.needed == readTables && !reads {
		return Conflictf("this node runs no queries: run them with node sql")
	}
	w.Header().Set("Content-Type", "application/x-ndjson")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(http.StatusOK)
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	var mu sync.Mutex // guards w and checked
	checked := time.Now()
	send := func(m SQLMessage) {
		mu.Lock()
		defer mu.Unlock()
		if m.Rows != nil && ctx.Err() == nil && time.Since(checked) >= recheckTime { // other statements are not left half done
			checked = time.Now()
			if err := r.recheck(); err != nil {
				m = SQLMessage{Error: err.Error()}
				defer cancel()
			}
		}
		if ctx.Err() != nil || json.NewEncoder(w).Encode(m) != nil || http.NewResponseController(w).Flush() != nil {
			cancel()
		}
	}
	var err error
	switch {
	case body.Check:
		err = checker.CheckSQL(body.Script)
	case r.needed == readTables:
		err = reader.ReadSQL(ctx, body.Script, send)
	default:
		err = runner.RunSQL(ctx, body.Script, send)
	}
	if err != nil {
		send(SQLMessage{Error: secret.Scrub(err.Error())})
	}
	if r.Context().Err() != nil { // send has dropped messages, and a client that is still there must not take the result for whole
		mu.Lock()
		defer mu.Unlock()
		_ = json.NewEncoder(w).Encode(SQLMessage{Error: "the node is shutting down, and has interrupted the script"}) // or the client has gone
	}
	return nil
}
