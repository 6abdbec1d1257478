package api

import (
	"cmp"
	"context"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/web"
)

// commands changes running jobs and settings.
type commands struct {
	meta       *leader.Metadata
	dispatcher *leader.Dispatcher
	autoscaler *leader.Autoscaler
	live       *leader.LiveSettings
	storage    *proc.Storage
}

// Cancel implements web.Commands.
func (c *commands) Cancel(ctx context.Context, id string) error {
	j, err := c.meta.Find(id)
	if err != nil {
		return err
	} else if j.Ended != 0 {
		return c.meta.Dismiss(j.ID)
	}
	return c.dispatcher.Cancel(ctx, id)
}

// Stop implements web.Commands.
func (c *commands) Stop(ctx context.Context, id string, s web.Stop) (string, error) {
	j, err := c.meta.FindLive(id)
	if err != nil {
		return "", err
	}
	target, err := c.storage.SavepointTarget(s.Directory)
	if err != nil {
		return "", err
	}
	request := cluster.NewIncarnation()
	answer, err := c.dispatcher.Ask(ctx, j.ID, request, actors.StopJob{Job: j.ID, Drain: s.Drain, Savepoint: target, Request: request})
	if err != nil {
		return "", err
	}
	j, err = c.meta.Records.WaitEnded(ctx, j.ID)
	if err != nil {
		return "", err
	} else if j.State != scheduler.Stopped.String() && j.State != scheduler.Finished.String() {
		return "", web.Conflictf("job %s has its last checkpoint, but is %s, and its sinks may not have committed that: resume it from %s "+
			"to commit it: %s", j.ID, j.State, answer.Savepoint, cmp.Or(j.Reason, "it was cancelled"))
	}
	return answer.Savepoint, nil
}

// Checkpoint implements web.Commands.
func (c *commands) Checkpoint(ctx context.Context, id string) (int64, error) {
	j, err := c.meta.FindLive(id)
	if err != nil {
		return 0, err
	}
	request := cluster.NewIncarnation()
	answer, err := c.dispatcher.Ask(ctx, j.ID, request, actors.SavepointJob{Job: j.ID, Request: request})
	return int64(answer.Checkpoint), err
}

// Savepoint implements web.Commands.
func (c *commands) Savepoint(ctx context.Context, id, directory string) (string, error) {
	j, err := c.meta.FindLive(id)
	if err != nil {
		return "", err
	}
	target, err := c.storage.SavepointTarget(directory)
	if err != nil {
		return "", err
	}
	request := cluster.NewIncarnation()
	answer, err := c.dispatcher.Ask(ctx, j.ID, request, actors.SavepointJob{Job: j.ID, Target: target, Request: request})
	return answer.Savepoint, err
}

// Rescale implements web.Commands.
func (c *commands) Rescale(ctx context.Context, id string, parallelism int) error {
	return c.autoscaler.RescaleOperators(ctx, id, parallelism, nil)
}

// RescaleOperators implements web.Scaler.
func (c *commands) RescaleOperators(ctx context.Context, id string, parallelism int, operators map[string]int) error {
	return c.autoscaler.RescaleOperators(ctx, id, parallelism, operators)
}

// Require implements web.Scaler.
func (c *commands) Require(ctx context.Context, id string, bounds map[string]web.Bounds) error {
	return c.autoscaler.Require(ctx, id, bounds)
}

// Overrides implements web.LiveSettings.
func (c *commands) Overrides(ctx context.Context, job string) (web.SettingValues, error) {
	return c.live.Overrides(ctx, job)
}

// Override implements web.LiveSettings.
func (c *commands) Override(ctx context.Context, v web.SettingValues) (web.SettingValues, error) {
	return c.live.Override(ctx, v)
}
