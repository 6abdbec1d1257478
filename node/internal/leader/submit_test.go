package leader

import (
	"testing"

	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/web"
)

func TestRunOfAJarFollowsFromItsRequest(t *testing.T) {
	runOf := func(arguments, plan string) string {
		s := Submission{
			Key: "key", Params: map[string]string{registry.JarPlan: plan},
			PlannedFrom: &web.Submission{Executable: "digest", Params: map[string]string{web.JarArguments: arguments}},
		}
		_, run := s.names()
		return run
	}
	if runOf("a", "first") != runOf("a", "second") {
		t.Error("a repeated request is another run")
	}
	if runOf("a", "first") == runOf("b", "first") {
		t.Error("a request with other arguments is the same run")
	}
}
