package tables

import (
	"context"
	"sync"
	"time"

	"github.com/weirstream/weir/web"
)

// answerTime bounds the wait for a silent leader. The cluster has usually replaced it by then.
const answerTime = 10 * time.Second

// question asks a leader for the checkpoint of a table.
type question struct {
	leader, table, id, at string
	lsn                   uint64
	hold                  bool
}

// answer is that to one request. Its fields are set before done is closed.
type answer struct {
	done chan struct{}
	at   web.TableCheckpoint
	err  error
}

// questions lets concurrent reads share their requests to the leader. A read never takes the answer to a request that was sent
// before it began, which may name an older checkpoint than another node has served meanwhile (I1).
type questions struct {
	mu sync.Mutex // guards next
	// next has a key for each question that is being asked. Its value is the answer to the following request; nil if nobody needs one.
	next map[question]*answer
}

func (s *questions) ask(ctx context.Context, leader Leader, q question) (web.TableCheckpoint, error) {
	q.leader = leader.URL
	s.mu.Lock()
	a, asking := s.next[q]
	if a == nil {
		a = &answer{done: make(chan struct{})}
		s.next[q] = a
	}
	s.mu.Unlock()
	if !asking {
		go s.serve(leader, q) // it ends after the last read's request, which takes answerTime at most
	}
	select {
	case <-a.done:
		return a.at, a.err
	case <-ctx.Done():
		return web.TableCheckpoint{}, ctx.Err()
	}
}

// serve repeats a question while there are reads that wait for it.
func (s *questions) serve(leader Leader, q question) {
	for a := s.take(q); a != nil; a = s.take(q) {
		ctx, cancel := context.WithTimeout(context.Background(), answerTime)
		a.at, a.err = leader.Read.guardedCheckpoint(ctx, web.TableQuery{Table: q.table, ID: q.id, At: q.at, LSN: q.lsn, Hold: q.hold})
		cancel()
		close(a.done)
	}
}

// take returns the answer that reads wait for, and which no further one will. If there is none, the question is forgotten.
func (s *questions) take(q question) *answer {
	s.mu.Lock()
	defer s.mu.Unlock()
	a := s.next[q]
	s.next[q] = nil
	if a == nil {
		delete(s.next, q)
	}
	return a
}
