//go:build linux

package drills

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

var (
	patience = flag.Duration("drills.patience", 4*time.Minute, "the limit of each wait")
	atOnce   = flag.Int("drills.parallel", 16, "how many drills run at once; lower it on a busy machine")
	speedup  = flag.Int("drills.speedup", 15, "the factor by which the durations of the rules are shortened")
)

// drill is one incident.
type drill struct {
	// name is also that of its job or table.
	name string
	// alert must fire, and the first line of weir why must match the pattern why.
	alert, why string
	// remedy is a phrase of the step in the manual that the cure follows. TestRulesLinkToTheirSteps looks for it.
	remedy string
	// cause starts a job, breaks it, and returns the cure. That is nil if only time ends the alert.
	cause func(s *scene) (cure func())
}

// outcome is one row of the table.
type outcome struct{ result, why string }

// allDrills has the longest first.
func allDrills() []drill {
	return slices.Concat(streamDrills, storeDrills, jobDrills, tableDrills, databaseDrills, nodeDrills)
}

func TestDrills(t *testing.T) {
	needsDrills(t)
	all := allDrills()
	shared, outcomes := newCluster(t, *speedup, "--slots 64"), make([]outcome, len(all))
	var running sync.WaitGroup // t.Parallel would run only one drill for each core
	places := make(chan struct{}, *atOnce)
	for i, d := range all {
		places <- struct{}{}
		running.Go(func() {
			defer func() { <-places }()
			t.Run(d.name, func(t *testing.T) { d.run(newScene(t, shared, d.name), &outcomes[i]) })
		})
		if i == len(all)-len(nodeDrills)-1 || i == len(all)-2 { // those start many nodes, and the last needs a core
			running.Wait()
		}
	}
	running.Wait()
	fmt.Println("| Drill | Alert | Result | First line of weir why |\n|---|---|---|---|")
	for i, o := range outcomes {
		if o.result != "" {
			fmt.Printf("| %s | %s | %s | %s |\n", all[i].name, all[i].alert, o.result, o.why)
		}
	}
}

func (d drill) run(s *scene, o *outcome) {
	t, why := s.t, []string{"why", s.name}
	defer func() {
		if t.Skipped() {
			o.result = "skipped"
		} else if t.Failed() {
			out, _ := s.try(why...) // the output has the error
			t.Log("weir why says:\n" + out)
		}
	}()
	o.result = "NOT CAUSED"
	cure := d.cause(s)

	o.result = "NO ALERT"
	var raised alert
	eventually(t, d.alert+" fires", func() error {
		all, err := s.alertsOf(s.name)
		raised = all[d.alert]
		if err == nil && raised.State != "firing" {
			err = fmt.Errorf("the pending and firing alerts are %v", slices.Sorted(maps.Keys(all)))
		}
		return err
	})

	o.result = "WRONG CAUSE"
	if do := raised.Annotations["do"]; strings.HasPrefix(do, "weir why ") {
		why = strings.Fields(do)[1:]
	}
	eventually(t, "weir why says "+d.why, func() error { // its own thresholds are not scaled
		out, _ := s.try(why...) // without a leader, the error is the answer
		o.why = firstLine(out)
		if !regexp.MustCompile(d.why).MatchString(o.why) {
			return errors.New(o.why)
		}
		return nil
	})

	if cure == nil {
		o.result = "raised"
		return
	}
	o.result = "NOT CURED"
	cure()
	// An alert also ends if the job fails or a scrape is lost, so the judgement must be there, and be sound.
	s.awaitSeries(t, fmt.Sprintf(`weir_leading == 1 unless on () (%s or %s)`,
		s.either("ALERTS", `alertname="`+d.alert+`"`), s.either("", `__name__=~"weir_.*_health", status=~"failed|stalled"`)))
	o.result = "cured"
	t.Log("cured:", s.name)
}
