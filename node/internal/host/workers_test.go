package host

import (
	"encoding/json"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/portblock"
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

func TestWorkerPortsSkipWhatIsInUse(t *testing.T) {
	first := portblock.For(t)
	l, err := net.Listen("tcp", portblock.Address(first+1))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	var w workerPorts
	take := func() ([]int, func(), error) {
		return w.take(settings.PortRange{First: first, Last: first + 3}, "127.0.0.1", "127.0.0.1")
	}
	ports, release, err := take()
	if err != nil || !slices.Equal(ports, []int{first, first + 2}) {
		t.Fatalf("ports %v from %d: %v", ports, first, err)
	}
	if _, _, err := take(); err == nil || !strings.Contains(err.Error(), "widen the range") {
		t.Errorf("with one port left: %v", err)
	}
	release()
	if ports, _, err := take(); err != nil || !slices.Equal(ports, []int{first + 3, first}) {
		t.Errorf("after a release: ports %v from %d: %v", ports, first, err)
	}
}

func TestReleasedProgramsIgnoreDownloadFirst(t *testing.T) {
	released, current := programs.Hello{HasRuns: true}, new(Program).Hello()
	on := &settings.Settings{EagerRestore: true}
	if got := ignoredBy(released, on); !strings.Contains(got, "download-first is ignored") {
		t.Errorf("the warning is %q", got)
	}
	if got := ignoredBy(released, new(settings.Settings)) + ignoredBy(current, on); got != "" {
		t.Errorf("a needless warning: %s", got)
	}
}
