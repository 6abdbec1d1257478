package replica

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
)

func TestStoppedTableResumesAtReload(t *testing.T) {
	var log strings.Builder
	ctx := connectors.WriterContext{Log: slog.New(slog.NewTextHandler(&log, nil))}
	orders, items := &Table{ID: 1, Source: "public.orders"}, &Table{ID: 2, Source: "public.items"}
	before, _, _ := WriterStops(ctx, Options{}, nil)
	if err := errors.Join(before.Stop(orders, errors.New("first")), before.Stop(orders, errors.New("second"))); err != nil {
		t.Fatal(err)
	}
	s, others, err := WriterStops(ctx, Options{}, append(before.States(), []byte("own")))
	if err != nil || len(others) != 1 || string(others[0]) != "own" {
		t.Fatalf("the other states are %q: %v", others, err)
	}
	if strings.Count(log.String(), "reason=first") != 2 || strings.Contains(log.String(), "second") {
		t.Errorf("each attempt must log the first reason:\n%s", &log)
	}
	for _, kind := range []Kind{Rows, Schema, Truncate, SnapshotEnd} {
		if s.Admit(&Batch{Kind: kind, Table: orders}) || !s.Admit(&Batch{Kind: kind, Table: items}) {
			t.Errorf("kind %d: only the table that runs must be admitted", kind)
		}
	}
	if !s.Admit(&Batch{Kind: Reload, Table: orders}) || !s.Admit(&Batch{Table: orders}) || s.States() != nil {
		t.Error("a Reload has not ended the stop")
	}
	strict, _, _ := WriterStops(ctx, Options{Policy: Policy{Behavior: Exception}}, nil)
	if strict.Stop(orders, errors.New("no")) == nil || strict.Stopped(orders.ID) {
		t.Error("the behavior exception must fail the job")
	}
}
