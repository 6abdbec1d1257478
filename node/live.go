package node

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/node/logging"
	"github.com/weirstream/weir/node/settings"
)

const (
	// overridesKey is the replicated setting that has all values of config set as JSON, so that they change together.
	overridesKey = "overrides"
	// askOverrides is how often a node without the replicated metadata asks the leader for them.
	askOverrides = 2 * time.Second
)

// liveSettings are the settings of a process that change while it runs.
type liveSettings struct {
	current atomic.Pointer[settings.Settings] // nil before the first change

	mu      sync.Mutex         // is held during a change
	file    *settings.Settings // as last read; nil before the first reload
	cluster map[string]string
}

// settings are those that the process started with, with the current values of the live ones.
func (p *process) settings() *settings.Settings {
	if s := p.live.current.Load(); s != nil {
		return s
	}
	return p.set
}

// withOverrides returns what the settings would be with these values of the cluster. The caller holds live.mu.
func (p *process) withOverrides(cluster map[string]string) (*settings.Settings, error) {
	if p.live.file == nil {
		return p.set.Updated(p.set, cluster)
	}
	return p.set.Updated(p.live.file, cluster)
}

// use makes a process and its worker processes follow new settings. The caller holds live.mu.
func (p *process) use(s *settings.Settings) {
	p.live.current.Store(s)
	logging.SetLevels(p.log, s.LogLevel, s.LogLevels)
	p.traces.configure(s)
	if err := p.reopenReporters(s); err != nil {
		p.log.Error("a reporter cannot be started", "error", err)
	}
	if p.host != nil { // programs of earlier releases do not know the call, and keep their settings
		askWorkers[struct{}](p.ctx, p.host, callSettings, s)
	}
}

// adopt is the call by which a worker process learns of new settings.
func (p *program) adopt(_ context.Context, from *settings.Settings) (struct{}, error) {
	a, err := p.working()
	if err != nil {
		return struct{}{}, err
	}
	s := *a.p.set
	s.Adopt(from)
	a.p.live.mu.Lock()
	defer a.p.live.mu.Unlock()
	a.p.use(&s)
	return struct{}{}, nil
}

// recordedOverrides are the values of config set in the replicated metadata.
func (p *process) recordedOverrides() map[string]string {
	values := map[string]string{}
	_ = json.Unmarshal([]byte(p.records.Setting(overridesKey)), &values) // there may be none
	return values
}

// openLiveSettings has the node follow the values of config set.
func (p *process) openLiveSettings() error {
	p.ended.Go(func() {
		tick := time.NewTicker(askOverrides)
		defer tick.Stop()
		for {
			var changed <-chan struct{}
			if p.records != nil {
				changed = p.records.Changed()
				p.followRecorded()
			} else if leader := (&api{p}).leader(); leader != "" {
				if values, err := p.http.OverridesAt(p.ctx, leader); err == nil { // a leader may be new, or of an earlier release
					p.live.mu.Lock()
					p.follows(values)
					p.live.mu.Unlock()
				}
			}
			select {
			case <-p.ctx.Done():
				return
			case <-changed:
			case <-tick.C:
			}
		}
	})
	return nil
}

func (p *process) followRecorded() {
	p.live.mu.Lock()
	defer p.live.mu.Unlock()
	p.follows(p.recordedOverrides())
}

// follows applies the values of the cluster, if they are new. The caller holds live.mu.
func (p *process) follows(cluster map[string]string) {
	if maps.Equal(cluster, p.live.cluster) {
		return
	}
	p.live.cluster = cluster
	s, err := p.withOverrides(cluster)
	if err != nil {
		p.log.Error("the values of config set do not fit this node's other settings, and are not applied here", "error", err)
		return
	}
	changed := settings.Differences(p.settings(), s)
	p.use(s)
	p.log.Info("settings have changed", "keys", changed, "by", "config set")
}

// reload reads the settings file again, and applies the live settings in it. A file with a mistake changes nothing.
func (p *process) reload() {
	p.live.mu.Lock()
	defer p.live.mu.Unlock()
	file, err := p.set.Reread()
	var s *settings.Settings
	if err == nil {
		s, err = p.set.Updated(file, p.live.cluster)
	}
	if err != nil {
		p.log.Error("the settings were not reloaded, and stay as they were", "error", err)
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
	changed := settings.Differences(p.settings(), s)
	p.live.file = file
	p.use(s)
	if len(later) > 0 {
		p.log.Warn("some changes take effect only at the next start", "keys", later)
	}
	if len(overridden) > 0 {
		p.log.Warn("config set overrides some values of the file: use config unset", "keys", overridden)
	}
	if ofJobs := slices.DeleteFunc(slices.Clone(changed), func(key string) bool { return !settings.LiveOfJob(key) }); p.leading.Load() != 0 {
		notes, err := p.retuneAll(ofJobs)
		if err != nil {
			notes = append(notes, "not all running jobs have the new settings: "+err.Error())
		}
		for _, note := range notes {
			p.log.Warn(note)
		}
	} else if len(ofJobs) > 0 {
		p.log.Warn("this node does not lead, so running jobs keep their values: reload the leader too", "keys", ofJobs)
	}
	p.log.Info("settings were reloaded", "changed", changed)
}
