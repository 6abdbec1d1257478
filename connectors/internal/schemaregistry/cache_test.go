package schemaregistry

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/flow"
)

// A node of a registry may lack a new schema for a while: confluentinc/schema-registry 437.
func TestCacheAsksAgainForAnUnknownID(t *testing.T) {
	var misses, requests atomic.Int64
	registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1); misses.Add(-1) >= 0 {
			http.Error(w, `{"error_code":40403,"message":"Schema not found"}`, http.StatusNotFound)
			return
		}
		w.Write([]byte(`{"schema":"\"int\""}`))
	}))
	defer registry.Close()
	client, _ := Config{URL: []string{registry.URL}}.Connect()
	cache, now := NewCache(client, func(s *Schema) (string, error) { return s.Text, nil }), flow.Time(waitsPeriod)
	cache.now, cache.pause = func() flow.Time { return now }, func(d time.Duration) { now += flow.Time(d.Milliseconds()) }
	get := func(id uint32, found bool, asked int64) {
		t.Helper()
		requests.Store(0)
		if text, err := cache.Get(id); (text == `"int"`) != found || (err == nil) != found || format.IsUnavailable(err) {
			t.Errorf("schema %d: %q, %v", id, text, err)
		} else if requests.Load() != asked {
			t.Errorf("schema %d: %d requests, want %d", id, requests.Load(), asked)
		}
	}
	misses.Store(3)
	get(1, true, 4)
	get(1, true, 0)

	misses.Store(1000)
	for id := range uint32(maxWaits) {
		get(10+id, false, 6)
	}
	get(2, false, 1)
	get(2, false, 0)
	misses.Store(0)
	now += missTime
	get(2, true, 1)

	misses.Store(1)
	now += waitsPeriod
	get(3, true, 2)
}
