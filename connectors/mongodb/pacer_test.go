package mongodb

import (
	"testing"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

func TestOnlyATrickleWaitsForTheNextWave(t *testing.T) {
	const fetchSize = 10
	for name, c := range map[string]struct {
		changes, bytes int
		second         uint32
		want           flow.Time
	}{
		"trickle": {3, 10, 100, 100_100}, "empty": {0, 0, 100, 0}, "full": {fetchSize, 10, 100, 0},
		"large": {1, backlogBytes, 100, 0}, "old": {3, 10, 90, 0},
	} {
		var got flow.Time
		waves := connectors.Waves{Period: 100 * time.Millisecond, At: func(at flow.Time, f func()) { got = at; f() }}
		p := replyPacer{waves: waves, clock: timeservice.NewManual(100_020)}
		change, err := bson.Marshal(bson.M{"clusterTime": bson.Timestamp{T: c.second}, "filling": make([]byte, c.bytes)})
		if err != nil {
			t.Fatal(err)
		}
		for range c.changes {
			p.count(change)
		}
		p.await(t.Context(), fetchSize)
		if got != c.want {
			t.Errorf("%s: it waits until %d, want %d", name, got, c.want)
		}
	}
}
