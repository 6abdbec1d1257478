package controller

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/weirstream/weir/kubernetes/api"
	"github.com/weirstream/weir/kubernetes/lifecycle"
	"github.com/weirstream/weir/kubernetes/spec"
	weirclient "github.com/weirstream/weir/web/client"
)

func TestLimitOfUnmanagedJobs(t *testing.T) {
	for _, count := range []int{50, 51} {
		var jobs []map[string]string // the newest first
		for i := count; i > 0; i-- {
			jobs = append(jobs, map[string]string{"id": fmt.Sprint("job", i), "state": "RUNNING"})
		}
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			if err := json.NewEncoder(w).Encode(map[string]any{"jobs": jobs}); err != nil {
				t.Error(err)
			}
		}))
		t.Cleanup(node.Close)
		weir, err := weirclient.New(weirclient.Config{Addresses: []string{node.URL}})
		if err != nil {
			t.Fatal(err)
		}
		d := deployment{
			round:     &round{ctx: t.Context(), Pass: &lifecycle.Pass{Plan: &spec.Plan{}}},
			connector: &connector{dialed: map[string]dialed{"c": {client: weir}}},
		}
		c := api.Cluster{ID: "c", Phase: api.Running}
		d.noteUnmanaged(&c)
		if len(c.Unmanaged) != 50 || c.Unmanaged[0].ID != "job1" {
			t.Errorf("of %d jobs, these are listed: %v", count, c.Unmanaged)
		}
	}
}
