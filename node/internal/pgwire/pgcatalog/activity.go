package pgcatalog

import (
	"net/netip"
	"time"
)

// Backend is a row of pg_stat_activity. Empty strings and times are null there, except for Application and Query.
type Backend struct {
	PID                                             int
	Database, User, Application, Type, State, Query string
	// Client is an address with its port.
	Client                                           string
	Start, TransactionStart, QueryStart, StateChange time.Time
	// Waits says that its query waits for memory. Memory and Disk are the bytes that its queries and cursors hold.
	Waits        bool
	Memory, Disk int64
}

const activityView = "pg_stat_activity"

// activityRows reads the backends once for each query.
func (r *run) activityRows() [][]any {
	if r.activity != nil {
		return r.activity
	}
	o := &objects{rows: map[string][][]any{}}
	moment := func(t time.Time) any { return when(!t.IsZero(), t.Truncate(time.Microsecond)) }
	for _, b := range r.db.Backends() {
		client, err := netip.ParseAddrPort(b.Client)
		o.add(activityView, `pid datname usename application_name client_addr client_port backend_start xact_start query_start state_change
			wait_event_type wait_event state query backend_type memory_bytes temp_bytes`,
			b.PID, when(b.Database != "", b.Database), when(b.User != "", b.User), b.Application,
			when(err == nil, client.Addr().String()), when(err == nil, int(client.Port())),
			moment(b.Start), moment(b.TransactionStart), moment(b.QueryStart), moment(b.StateChange),
			when(b.Waits, "Resource"), when(b.Waits, "QueryMemory"), b.State, b.Query, b.Type, b.Memory, b.Disk)
	}
	r.activity = o.rows[activityView]
	return r.activity
}

// signals lists the functions that stop another backend. The value is true if the function ends the connection, and false if it only
// cancels the statement.
var signals = map[string]bool{"pg_cancel_backend": false, "pg_terminate_backend": true}

func defineSignals() {
	for name, terminate := range signals {
		define(name, boolean, 1, 1, func(r *run, a []any) any {
			found, err := r.db.Signal(int(toInt(a[0])), terminate)
			check(err)
			return found
		})
	}
}

// checkSignal refuses a call that would also be evaluated for the rows that a condition or a LIMIT drops.
func (r *run) checkSignal(name string) {
	_, is := signals[name]
	if is && r.filtering > 0 {
		fail("0A000", "%s is not supported in WHERE, ON or HAVING, where it may run before other conditions: call it in the SELECT list", name)
	}
	if is && r.limited > 0 {
		fail("0A000", "%s is not supported in a query with LIMIT or OFFSET: choose the processes in a subquery", name)
	}
}
