package cli

import (
	"context"
	"slices"
	"time"

	"github.com/weirstream/weir/web"
)

// sinkPollEvery is how often a command that waits for a job to stop asks for the error of its sink.
const sinkPollEvery = 2 * time.Second

// stopJob stops a job with a savepoint. A job cannot stop before its sinks have committed, so it reports meanwhile why one cannot.
func (s *session) stopJob(id string, stop web.Stop) (savepoint string, _ error) {
	defer s.watchSinks(id)()
	return s.Stop(s.ctx, id, stop)
}

// watchSinks reports why the sinks of a job cannot commit, until the result is called.
func (s *session) watchSinks(id string) (end func()) {
	ctx, cancel := context.WithCancel(s.ctx)
	ended := make(chan struct{})
	// Ends with ctx, before end returns.
	go func() {
		defer close(ended)
		s.reportSinkErrors(ctx, id)
	}()
	return func() {
		cancel()
		<-ended
	}
}

func (s *session) reportSinkErrors(ctx context.Context, id string) {
	tick := time.NewTicker(sinkPollEvery)
	defer tick.Stop()
	for reported := ""; ; {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		j, _ := s.Job(ctx, id) // the request to stop reports a cluster that does not answer
		if j.Delivery == nil || j.Delivery.SinkError == "" || j.Delivery.SinkError == reported {
			continue
		}
		s.say("job %s cannot stop until its sink has committed: %s", id, printable(j.Delivery.SinkError))
		if reported == "" {
			s.say("remove the cause, such as a lock or a missing privilege, and this command continues; the job reads no input meanwhile\n"+
				"or end the job now, and resume from its last checkpoint later: %s", commandLine(slices.Concat([]string{"cancel", id}, s.where)...))
		}
		reported = j.Delivery.SinkError
	}
}
