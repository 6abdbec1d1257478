package mongodb

import (
	"context"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/timeservice"
)

// A reply of backlogBytes, or one that begins with a change of backlogAge, suggests that the server has more.
const backlogBytes, backlogAge = 1 << 20, 3 * time.Second

// replyPacer makes a follower that has caught up ask for changes once in each of the job's waves. The server replies as soon as it has
// one change, so each would otherwise cost a request. The zero value never waits.
type replyPacer struct {
	waves connectors.Waves
	clock timeservice.Clock

	changes, bytes int       // of the current reply
	oldest         time.Time // of its changes
}

// newReplyPacer must be called in Source.Reader.
func newReplyPacer(ctx *connectors.ReaderContext) replyPacer {
	return replyPacer{waves: ctx.PaceInput(), clock: ctx.Clock}
}

func (p *replyPacer) count(change bson.Raw) {
	if p.changes == 0 {
		seconds, _, _ := change.Lookup("clusterTime").TimestampOK()
		p.oldest = time.Unix(int64(seconds), 0)
	}
	p.changes, p.bytes = p.changes+1, p.bytes+len(change)
}

// await is called after each reply, and waits for the next wave if the follower has caught up. It does not wait after an empty reply, or
// after one that suggests a backlog. fetchSize is the number of changes in a full reply.
func (p *replyPacer) await(ctx context.Context, fetchSize int) {
	caughtUp := p.changes > 0 && p.changes < fetchSize && p.bytes < backlogBytes
	p.changes, p.bytes = 0, 0
	if !caughtUp || p.waves.Next(0) == 0 || p.clock.Now().Std().Sub(p.oldest) >= backlogAge {
		return
	}
	due := make(chan struct{})
	p.waves.At(p.waves.Next(p.clock.Now()), func() { close(due) })
	select {
	case <-due:
	case <-ctx.Done():
	}
}
