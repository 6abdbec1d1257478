package leader

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/longlock"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/node/internal/engine"
	"github.com/weirstream/weir/node/internal/observe"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/web"
)

const (
	// overridesKey is the replicated setting that has all values of config set as JSON, so that they change together.
	overridesKey = "overrides"
	// askOverrides is how often a node without the replicated metadata asks the leader for them.
	askOverrides = 2 * time.Second
)

// longInterval is a third of the default timeout of Kafka's transactions.
const longInterval = 5 * time.Minute

// LiveSettings changes the settings of a running node: by config set, whose values are replicated, and by reloading the
// file. On the leader it also applies them to the running jobs. Any goroutine may use it.
type LiveSettings struct {
	*proc.Scope
	meta    *Metadata
	monitor *observe.Monitor
	env     *actors.Env
	root    *actors.Node

	mu      longlock.Mutex     // is held during a change
	file    *settings.Settings // as last read
	cluster map[string]string
}

// NewLiveSettings returns the live settings of a node.
func NewLiveSettings(e *engine.Engine, meta *Metadata, monitor *observe.Monitor) *LiveSettings {
	return &LiveSettings{Scope: e.Scope, meta: meta, monitor: monitor, env: e.Env, root: e.Root, file: e.Set}
}

// FollowRecords applies the values of config set on a jobmanager, until ctx ends.
func (l *LiveSettings) FollowRecords(ctx context.Context) {
	for {
		changed := l.meta.Records.Changed()
		l.followRecorded()
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
	}
}

// FollowLeader is FollowRecords for a node without the records. ask fetches the values from the leader's URL.
func (l *LiveSettings) FollowLeader(ctx context.Context, ask func(ctx context.Context, url string) (map[string]string, error)) {
	tick := time.NewTicker(askOverrides)
	defer tick.Stop()
	for {
		if url := l.meta.LeaderURL(); url != "" {
			if values, err := ask(ctx, url); err == nil { // a leader may be new, or of an earlier release
				l.followAsked(values)
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// recordedOverrides are the values of config set in the replicated metadata.
func (l *LiveSettings) recordedOverrides() map[string]string {
	values := map[string]string{}
	_ = json.Unmarshal([]byte(l.meta.Records.Setting(overridesKey)), &values) // there may be none
	return values
}

func (l *LiveSettings) followAsked(values map[string]string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.follows(values)
}

func (l *LiveSettings) followRecorded() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.follows(l.recordedOverrides())
}

// follows applies the values of the cluster, if they are new. The caller holds mu.
func (l *LiveSettings) follows(cluster map[string]string) {
	if maps.Equal(cluster, l.cluster) {
		return
	}
	l.cluster = cluster
	s, err := l.Set.Updated(l.file, cluster)
	if err != nil {
		l.Log.Error("the values of config set do not fit this node's other settings, and are not applied here", "error", err)
		return
	}
	changed := settings.Differences(l.Current(), s)
	l.monitor.Configure(s)
	l.Log.Info("settings have changed", "keys", changed, "by", "config set")
}

// Reload reads the settings file again, and applies the live settings in it. A file with a mistake changes nothing.
func (l *LiveSettings) Reload() {
	l.mu.Lock()
	defer l.mu.Unlock()
	file, err := l.Set.Reread()
	var s *settings.Settings
	if err == nil {
		s, err = l.Set.Updated(file, l.cluster)
	}
	if err != nil {
		l.Log.Error("the settings were not reloaded, and stay as they were", "error", err)
		return
	}
	var later, overridden []string
	for _, key := range settings.Differences(s, file) {
		if settings.Live(key) {
			overridden = append(overridden, key)
		} else {
			later = append(later, key)
		}
	}
	changed := settings.Differences(l.Current(), s)
	l.file = file
	l.monitor.Configure(s)
	if len(later) > 0 {
		l.Log.Warn("some changes take effect only at the next start", "keys", later)
	}
	if len(overridden) > 0 {
		l.Log.Warn("config set overrides some values of the file: use config unset", "keys", overridden)
	}
	if ofJobs := slices.DeleteFunc(slices.Clone(changed), func(key string) bool { return !settings.LiveOfJob(key) }); l.meta.Term() != 0 {
		notes, err := l.retuneAll(ofJobs)
		if err != nil {
			notes = append(notes, "not all running jobs have the new settings: "+err.Error())
		}
		for _, note := range notes {
			l.Log.Warn(note)
		}
	} else if len(ofJobs) > 0 {
		l.Log.Warn("this node does not lead, so running jobs keep their values: reload the leader too", "keys", ofJobs)
	}
	l.Log.Info("settings were reloaded", "changed", changed)
}

// Overrides is that of web.LiveSettings.
func (l *LiveSettings) Overrides(_ context.Context, job string) (web.SettingValues, error) {
	if job == "" {
		return web.SettingValues{Values: l.recordedOverrides()}, nil
	}
	j, err := l.meta.Find(job)
	if err != nil {
		return web.SettingValues{}, err
	}
	var o JobOptions
	err = json.Unmarshal(j.Options, &o)
	return web.SettingValues{Job: string(j.ID), Values: overridden(o.Settings, nil)}, err
}

// Override is that of web.LiveSettings.
func (l *LiveSettings) Override(ctx context.Context, c web.SettingValues) (web.SettingValues, error) {
	keys := slices.Sorted(maps.Keys(c.Values))
	for _, key := range keys {
		if err := l.checkOverride(key, c); err != nil {
			return web.SettingValues{}, web.Invalidf("%v", err)
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	var notes []string
	var err error
	if c.Job == "" {
		if err = l.overrideCluster(c.Values); err == nil {
			notes, err = l.retuneAll(keys)
		}
	} else {
		var j metadata.Job
		if j, err = l.meta.Find(c.Job); err == nil {
			notes, err = l.retune(j.ID, c.Values, keys)
		}
	}
	if err != nil {
		return web.SettingValues{}, err
	}
	now, err := l.Overrides(ctx, c.Job)
	now.Notes = notes
	return now, err
}

func (l *LiveSettings) checkOverride(key string, c web.SettingValues) error {
	switch value := c.Values[key]; {
	case settings.CheckLive(key, c.Job != "") != nil:
		return settings.CheckLive(key, c.Job != "")
	case settings.OfReporter(key) && !l.Set.Submit: // a reporter can read a file of the node, and send it anywhere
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

// overrideCluster records and applies changes of the cluster's values. The caller holds mu.
func (l *LiveSettings) overrideCluster(changes map[string]string) error {
	values := overridden(l.recordedOverrides(), changes)
	if _, err := l.Set.Updated(l.file, values); err != nil {
		return web.Invalidf("%v", err)
	}
	text, err := json.Marshal(values)
	if err != nil {
		return err
	}
	if err := l.meta.propose(&metadata.PutSetting{Key: overridesKey, Value: string(text)}); err != nil {
		return err
	}
	l.follows(values)
	return nil
}

// retuneAll gives the running jobs the current values of some keys, unless they have their own. The caller holds mu.
func (l *LiveSettings) retuneAll(keys []string) (notes []string, _ error) {
	if !slices.ContainsFunc(keys, settings.LiveOfJob) {
		return nil, nil
	}
	for _, j := range l.meta.Records.Jobs() {
		if j.Ended != 0 {
			continue
		}
		more, err := l.retune(j.ID, nil, keys)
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
func (l *LiveSettings) retune(id flow.JobID, own map[string]string, keys []string) (notes []string, _ error) {
	l.meta.optionsMu.Lock()
	defer l.meta.optionsMu.Unlock()
	j, _ := l.meta.Records.Job(id)
	spec, running := l.env.Jobs.Spec(id)
	var o JobOptions
	if err := json.Unmarshal(j.Options, &o); err != nil || !running || j.Ended != 0 {
		return nil, &unfitError{web.Conflictf("job %s is not running", id)}
	}
	asked := map[string]string{}
	for key := range own {
		asked[key] = o.Settings[key]
	}
	maps.Copy(asked, o.askedSettings())
	o.Settings, o.AskedSettings = overridden(o.Settings, own), asked
	want, err := l.Current().ForJob(o.Settings)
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
	if err := l.meta.propose(&metadata.Rescale{ID: id, Parallelism: j.Parallelism, Options: options}); err != nil {
		return nil, err
	}
	spec.Checkpointing, spec.Restart = o.Checkpointing, o.Restart
	l.root.Retune(spec)
	return notes, nil
}
