package cli

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// checkPipelineUpgrade has the leader check a new pipeline file, because the client may lack the network and the secrets for that.
// Only problems that the running file does not have are an error, so that a stopped table does not prevent an upgrade.
func (s *session) checkPipelineUpgrade(was, next web.Submission) error {
	check := func(sub web.Submission) (web.PipelineCheck, error) {
		request := client.Request{Method: "POST", Path: "/weir/v1/pipeline/check", Body: sub, Repeatable: true}
		return client.Call[web.PipelineCheck](s.ctx, s.Client, request)
	}
	after, err := check(next)
	if status := client.StatusOf(err); status == http.StatusNotFound || status == http.StatusMethodNotAllowed {
		s.say("warning: the new file is not checked against its source and sink, because the cluster is of an earlier release")
		return nil
	} else if err != nil {
		return err
	}
	before, err := check(was)
	if err != nil { // the upgrade may be the cure, as after a change of the password
		s.say("warning: the running file cannot be compared with the new one: %s", printable(err.Error()))
	}
	if problems := notIn(before.Problems, after.Problems); len(problems) > 0 {
		return fmt.Errorf("the new file cannot work:\n  %s", strings.Join(problems, "\n  "))
	}
	for _, warning := range notIn(before.Warnings, after.Warnings) {
		s.say("warning: %s", warning)
	}
	if dropped := notIn(after.Tables, before.Tables); len(dropped) > 0 {
		s.say("warning: the new file no longer selects %s", strings.Join(dropped, ", "))
	}
	return nil
}

// notIn returns the printable form of the texts that known does not have.
func notIn(known, texts []string) (others []string) {
	for _, text := range texts {
		if !slices.Contains(known, text) {
			others = append(others, printable(text))
		}
	}
	return others
}
