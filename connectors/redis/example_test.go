package redis_test

import (
	"context"
	"fmt"
	"time"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/redis"
)

type Session struct {
	User  string `json:"user"`
	Ended bool   `json:"ended"`
}

var cache = redis.Server{Addresses: []string{"127.0.0.1:6379"}}

func ExampleSource() {
	source := redis.Source(redis.SourceConfig[Session]{Server: cache, Streams: []string{"sessions"}, Format: format.JSON[Session]()})
	fmt.Println(source.Check()) // it does not connect
	// Output: <nil>
}

func ExampleSink() {
	sink := redis.Sink(redis.SinkConfig[Session]{
		Server: cache, Format: format.JSON[Session](), TTL: time.Hour,
		Encode: func(s *Session, w *redis.Write) error {
			if w.Key = "session:" + s.User; s.Ended {
				w.Action = redis.Delete
			}
			return nil
		},
	})
	fmt.Println(sink.Check())
	// Output: <nil>
}

func ExampleNewLookup() {
	sessions, err := redis.NewLookup(redis.LookupConfig[Session]{Server: cache, Prefix: "session:", Format: format.JSON[Session]()})
	if err != nil {
		panic(err)
	}
	defer func() { _ = sessions.Close() }()
	found, err := sessions.Find(context.Background(), "ada")
	fmt.Println(found, err)
}
