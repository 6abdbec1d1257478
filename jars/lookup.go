package jars

import (
	"context"

	"github.com/weirstream/weir/operators"
)

// Lookup is the function that a lookup join of a Query calls in the job's JVM. Building the job sets its fields.
type Lookup struct {
	plan          *plan
	query, number int
}

// LookupSession is one subtask's instance of a Lookup. SqlLookup.java is the other side.
type LookupSession struct {
	session *session
	launch  *launch // nil after the first call
	request frame
}

// Open leaves the JVM to the first call of Find (I5).
func (l *Lookup) Open(ctx *operators.Context) *LookupSession {
	s := &LookupSession{session: newSession(context.Background()), launch: l.plan.launch(ctx.Job, ctx.Fetch, ctx.Log)}
	if ctx.Supervise != nil {
		ctx.Supervise("jvm", s.session)
	}
	s.request.begin(opLookup).message(lookupRequest{l.query, l.number, placeOf(ctx)})
	return s
}

// Find returns the rows of each key. keys has the data of their records, one after the other.
func (s *LookupSession) Find(keys []byte) (found [][]Record, err error) {
	if l := s.launch; l != nil {
		if s.launch, err = nil, s.session.connect(l); err == nil {
			_, err = s.session.call(s.request, nil)
		}
		if err != nil {
			return nil, &operators.Failed{Err: err}
		}
	}
	s.request = append(*s.request.begin(opLookup), keys...)
	reply, err := s.session.call(s.request, nil)
	if err != nil {
		return nil, &operators.Failed{Err: err}
	}
	for reply.more() {
		var rows []Record
		for n := reply.int32(); n > 0 && reply.err == nil; n-- {
			rows = append(rows, Record{Data: reply.bytes()})
		}
		found = append(found, rows)
	}
	return found, reply.err
}

// Close may be called during Find, and makes it return.
func (s *LookupSession) Close() { s.session.Stop() }
