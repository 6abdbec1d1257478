package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/web"
)

// longInterval is a third of the default timeout of Kafka's transactions.
const longInterval = 5 * time.Minute

// Overrides implements web.LiveSettings.
func (a *api) Overrides(_ context.Context, job string) (web.SettingValues, error) {
	if job == "" {
		return web.SettingValues{Values: a.p.recordedOverrides()}, nil
	}
	j, err := a.record(job)
	if err != nil {
		return web.SettingValues{}, err
	}
	var o jobOptions
	err = json.Unmarshal(j.Options, &o)
	return web.SettingValues{Job: string(j.ID), Values: overridden(o.Settings, nil)}, err
}

// Override implements web.LiveSettings.
func (a *api) Override(ctx context.Context, c web.SettingValues) (web.SettingValues, error) {
	keys := slices.Sorted(maps.Keys(c.Values))
	for _, key := range keys {
		if err := a.checkOverride(key, c); err != nil {
			return web.SettingValues{}, web.Invalidf("%v", err)
		}
	}
	a.p.live.mu.Lock()
	defer a.p.live.mu.Unlock()
	var notes []string
	var err error
	if c.Job == "" {
		if err = a.overrideCluster(c.Values); err == nil {
			notes, err = a.p.retuneAll(keys)
		}
	} else {
		var j metadata.Job
		if j, err = a.record(c.Job); err == nil {
			notes, err = a.p.retune(j.ID, c.Values, keys)
		}
	}
	if err != nil {
		return web.SettingValues{}, err
	}
	now, err := a.Overrides(ctx, c.Job)
	now.Notes = notes
	return now, err
}

func (a *api) checkOverride(key string, c web.SettingValues) error {
	switch value := c.Values[key]; {
	case settings.CheckLive(key, c.Job != "") != nil:
		return settings.CheckLive(key, c.Job != "")
	case settings.OfReporter(key) && !a.p.set.Submit: // a reporter can read a file of the node, and send it anywhere
		return fmt.Errorf("%.80s: reporters cannot be changed through the API while web.submit.enable is false: edit the file, "+
			"and send SIGHUP", key)
	case secret.Hide("", value) != value:
		return fmt.Errorf("%.80s: the value contains a secret, which the cluster does not store: put it into each node's file, "+
			"and send SIGHUP", key)
	}
	return nil
}

// overridden returns a copy of values with changes applied. An empty change removes its key.
func overridden(values, changes map[string]string) map[string]string {
	all := map[string]string{}
	maps.Copy(all, values)
	for key, value := range changes {
		if all[key] = strings.TrimSpace(value); all[key] == "" {
			delete(all, key)
		}
	}
	return all
}

// overrideCluster records and applies changes of the cluster's values. The caller holds live.mu.
func (a *api) overrideCluster(changes map[string]string) error {
	p := a.p
	values := overridden(p.recordedOverrides(), changes)
	if _, err := p.withOverrides(values); err != nil {
		return web.Invalidf("%v", err)
	}
	text, err := json.Marshal(values)
	if err != nil {
		return err
	}
	if err := p.propose(&metadata.PutSetting{Key: overridesKey, Value: string(text)}); err != nil {
		return err
	}
	p.follows(values)
	return nil
}

// propose writes to the replicated metadata, as the leader.
func (p *process) propose(c metadata.Command) error {
	term := flow.Term(p.leading.Load())
	if term == 0 {
		return &web.NotLeader{Leader: (&api{p}).leader()}
	}
	return journal{p}.do(term, c)
}

// retuneAll gives the running jobs the current values of some keys, unless they have their own. The caller holds live.mu.
func (p *process) retuneAll(keys []string) (notes []string, _ error) {
	if !slices.ContainsFunc(keys, settings.LiveOfJob) {
		return nil, nil
	}
	for _, j := range p.records.Jobs() {
		if j.Ended != 0 {
			continue
		}
		more, err := p.retune(j.ID, nil, keys)
		switch notes = append(notes, more...); {
		case errors.As(err, new(*unfitError)):
			notes = append(notes, fmt.Sprintf("job %s keeps its settings: %v", j.ID, err))
		case err != nil && !errors.Is(err, metadata.ErrEnded):
			return notes, fmt.Errorf("job %s: %w", j.ID, err)
		}
	}
	return notes, nil
}

// unfitError says that a job cannot take new settings.
type unfitError struct{ error }

func (e *unfitError) Unwrap() error { return e.error }

// retune changes a job's own settings, works out its values for keys again, records them, and tells its master.
func (p *process) retune(id flow.JobID, own map[string]string, keys []string) (notes []string, _ error) {
	p.optionsMu.Lock()
	defer p.optionsMu.Unlock()
	j, _ := p.records.Job(id)
	spec, running := p.env.Jobs.Spec(id)
	var o jobOptions
	if err := json.Unmarshal(j.Options, &o); err != nil || !running || j.Ended != 0 {
		return nil, &unfitError{web.Conflictf("job %s is not running", id)}
	}
	o.Settings = overridden(o.Settings, own)
	want, err := p.settings().ForJob(o.Settings)
	if err != nil {
		return nil, &unfitError{web.Invalidf("%v", err)}
	}
	now := settings.Settings{Checkpointing: o.Checkpointing, Restart: o.Restart}
	if now.TakeForJob(want, keys...); (now.Checkpointing.Interval > 0) != (o.Checkpointing.Interval > 0) {
		return nil, &unfitError{web.Conflictf("%v", settings.ErrCheckpointsOnOff)}
	}
	if err := now.Checkpointing.Validate(); err != nil {
		return nil, &unfitError{web.Invalidf("%v", err)}
	}
	if every := now.Checkpointing.Interval; every > o.Checkpointing.Interval && every >= flow.Duration(longInterval) {
		notes = append(notes, fmt.Sprintf("job %s: exactly-once sinks now keep transactions open for longer. The job fails if "+
			"they time out; for Kafka, see properties.transaction.timeout.ms", id))
	}
	for _, key := range keys {
		if own == nil && o.Settings[key] != "" {
			notes = append(notes, fmt.Sprintf("job %s keeps its own %s: change it with --job", id, key))
		}
	}
	o.Checkpointing, o.Restart = now.Checkpointing, now.Restart
	options, err := json.Marshal(o)
	if err != nil {
		return nil, err
	}
	if err := p.propose(&metadata.Rescale{ID: id, Parallelism: j.Parallelism, Options: options}); err != nil {
		return nil, err
	}
	spec.Checkpointing, spec.Restart = o.Checkpointing, o.Restart
	p.node.Retune(spec)
	return notes, nil
}
