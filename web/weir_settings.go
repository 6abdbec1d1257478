package web

import (
	"context"
)

// LiveSettings are the settings that change without a restart. Leader only. A Cluster may have them.
type LiveSettings interface {
	// Overrides are the values that were set for the whole cluster or, unless job is empty, those of one job.
	Overrides(ctx context.Context, job string) (SettingValues, error)
	// Override validates, records and applies a change, and returns the overrides after it.
	Override(ctx context.Context, c SettingValues) (SettingValues, error)
}

// SettingValues is the answer to GET /weir/v1/overrides?job=JOB, and the body of POST and its answer.
type SettingValues struct {
	// Job is empty for the whole cluster.
	Job string `json:"job,omitempty"`
	// Values are by key. In a request, an empty value removes the override, and keys that are not named stay.
	Values map[string]string `json:"values"`
	// Notes, in an answer, say what the change did not reach or what to watch for.
	Notes []string `json:"notes,omitempty"`
}

func (r *request) liveSettings() (LiveSettings, error) {
	l, ok := r.cluster().(LiveSettings)
	if !ok {
		return nil, NotFoundf("this node has no settings that can change")
	}
	return l, nil
}

func getOverrides(r *request) (reply, error) {
	l, err := r.liveSettings()
	if err != nil {
		return reply{}, err
	}
	v, err := l.Overrides(r.Context(), r.URL.Query().Get("job"))
	if err != nil {
		return reply{}, err
	}
	return ok(v)
}

func postOverrides(r *request) (reply, error) {
	l, err := r.liveSettings()
	if err != nil {
		return reply{}, err
	}
	var change SettingValues
	if err := r.decode(&change, true); err != nil {
		return reply{}, err
	}
	if len(change.Values) == 0 {
		return reply{}, Invalidf("values is empty: name at least one setting")
	}
	v, err := l.Override(r.Context(), change)
	if err != nil {
		return reply{}, err
	}
	return ok(v)
}

// OverridesAt asks the leader, whose HTTP API is at url, for the settings of the whole cluster.
func (s *Server) OverridesAt(ctx context.Context, url string) (map[string]string, error) {
	var v SettingValues
	err := s.ask(ctx, Member{HTTP: url}, "/weir/v1/overrides", &v)
	return v.Values, err
}
