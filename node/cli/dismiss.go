package cli

import (
	"strings"

	"github.com/weirstream/weir/web"
)

// dismiss cancels a job that has ended with a problem, which ends the alert of a failure. For any other job it returns notLive.
func (s *session) dismiss(name string, notLive error) error {
	j, err := s.job(name, anyJob)
	if err != nil || !j.State.Terminal() {
		return notLive
	}
	d, err := s.Diagnosis(s.ctx, j.ID)
	if err != nil || len(d.Health.Causes) == 0 {
		return notLive
	}
	if err := web.RefuseTableJob(*d.Job); err != nil && d.Health.Status == web.StatusFailed {
		return err
	}
	if err := s.Cancel(s.ctx, j.ID); err != nil {
		return err
	}
	left := s.leftovers(j)
	return s.print(done{Job: j.ID, Done: "dismissed", Leftovers: left}, func() string {
		return strings.TrimSpace("job "+j.ID+" is dismissed\n"+left) + "\n"
	})
}
