package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/weirstream/weir/bench/internal/harness"
	"github.com/weirstream/weir/internal/traffic"
)

// restores are the measurements of one way to restore, by round. Times are seconds since the kill.
type restores struct{ first, caughtUp, cpu, requests, downloaded []float64 }

// compareRestores restores one checkpoint again and again, by turns lazily and with a full download. It takes no other checkpoint
// meanwhile, so that all restores have the same files and the same rows to process.
func (b *bench) compareRestores(ctx context.Context, r *harness.Report, s scene, row string) error {
	if err := b.engine.checkpoint(ctx); err != nil {
		return err
	}
	var full, lazy restores
	var ratios []float64
	for round := range b.rounds {
		for _, way := range []*restores{&full, &lazy} {
			b.downloadFirst = way == &full
			if err := b.catchUp(ctx, s, way); err != nil {
				return err
			}
		}
		ratios = append(ratios, lazy.caughtUp[round]/full.caughtUp[round])
	}
	full.report(r, row+", full download")
	lazy.report(r, row+", lazy")
	r.Add("catch-up", row+", lazy", "caught up / after a full download", harness.Times.Of(ratios...).AtMost(1))
	return nil
}

func (m *restores) report(r *harness.Report, row string) {
	r.Add("catch-up", row, "kill to first result", harness.Seconds.Of(m.first...))
	r.Add("catch-up", row, "kill to caught up", harness.Seconds.Of(m.caughtUp...))
	r.Add("catch-up", row, "CPU time", harness.Seconds.Of(m.cpu...))
	r.Add("catch-up", row, "requests", harness.Count.Of(m.requests...))
	r.Add("catch-up", row, "downloaded", harness.Bytes.Of(m.downloaded...))
}

// catchUp kills the active worker, and follows the job on a new one until it has processed all rows that would have arrived at b.rate,
// from one checkpoint interval before the kill on.
func (b *bench) catchUp(ctx context.Context, s scene, m *restores) error {
	counted := new(traffic.Counters)
	old, err := b.replaceWorker(ctx, s, counted)
	if err != nil {
		return err
	}
	killed := time.Now()
	if err := b.Kill(old.Process); err != nil {
		return err
	}
	if err := b.awaitResult(ctx); err != nil {
		return err
	}
	m.first = append(m.first, time.Since(killed).Seconds())
	err = harness.Poll(ctx, resolution, "the job to catch up", func() (bool, error) {
		if time.Since(killed) > 2*overtime {
			return false, fmt.Errorf("it has processed only %d rows in %v: lower -rate", b.active.rows, 2*overtime)
		}
		err := b.active.read()
		return float64(b.active.rows) >= b.rate*(checkpointEvery+time.Since(killed)).Seconds(), err
	})
	if err != nil {
		return err
	}
	cpu, err := harness.CPUSeconds(b.active.PID)
	m.caughtUp, m.cpu = append(m.caughtUp, time.Since(killed).Seconds()), append(m.cpu, cpu)
	m.requests, m.downloaded = append(m.requests, float64(counted.Reads.Load())), append(m.downloaded, float64(counted.Received.Load()))
	return errors.Join(err, old.file.Close(), os.RemoveAll(old.dir))
}
