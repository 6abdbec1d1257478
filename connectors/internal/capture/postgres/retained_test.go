package postgres

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
)

func TestSlotIsMeasuredWhileTheLogIsNotRead(t *testing.T) {
	db := servertest.Postgres(t)
	const logged = 1 << 20
	if _, err := db.DB.Exec("SELECT pg_create_logical_replication_slot('held', 'pgoutput')"); err != nil {
		t.Fatal(err)
	}
	if _, err := db.DB.Exec("SELECT pg_logical_emit_message(true, 'test', repeat('x', $1))", logged); err != nil {
		t.Fatal(err)
	}
	var retained atomic.Int64
	r := &capture.Reader{Server: dbserver.Server{URL: db.URL}, Slot: "held"}
	r.Context = connectors.ReaderContext{Log: slog.New(slog.DiscardHandler), Retained: retained.Store}
	ctx, stop := context.WithCancel(t.Context())
	var watching sync.WaitGroup
	defer watching.Wait()
	defer stop()
	watching.Go(func() { (&follower{Follower: r.Inspector()}).watchRetained(ctx, 10*time.Millisecond) })
	wait.Until(t, "the slot's size is reported", func() bool { return retained.Load() >= logged })
}
