package node

import (
	"encoding/json"
	"testing"

	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/node/settings"
)

func TestReleasedProgramsKnowRunsAsPebble(t *testing.T) {
	var released programs.Hello
	if err := json.Unmarshal([]byte(`{"protocol":"p","jobs":[{"name":"words"}]}`), &released); err != nil {
		t.Fatal(err)
	}
	for b, want := range map[settings.Backend]settings.Backend{"": "", "heap": "heap", "pebble": "pebble", "runs": "pebble"} {
		if got := backendIn(released, b); got != want {
			t.Errorf("a released program gets %q for %q, want %q", got, b, want)
		}
		if got := backendIn(programs.Hello{HasRuns: true}, b); got != b {
			t.Errorf("a current program gets %q for %q", got, b)
		}
	}
}
