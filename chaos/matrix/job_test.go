//go:build linux

package matrix

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The setting that each job gets from `weir config set --job`.
const liveKey, liveValue = "execution.checkpointing.timeout", "7min"

// job is a job of one kind through all its versions.
type job struct {
	*kind
	numbers
	t           *testing.T // the subtest that is using it
	c           *cluster
	client      build
	name, dir   string
	id          string
	version     int
	parallelism int
	ended       bool   // it is not expected to run
	outcome     string // of the current pair, for the table
}

type status struct {
	ID, Name, State, Reason string
	Parallelism             int
	Tasks                   struct{ Created, Scheduled, Deploying, Initializing, Canceling, Canceled, Failed int } // those that do not run
}

// expand fills in the variables of a command or a file.
func (j *job) expand(text string) string {
	return strings.NewReplacer("$NAME", j.name, "$DIR", j.dir, "$ID", j.id, "$VERSION", fmt.Sprint(j.version),
		"$FILE", filepath.Join(j.dir, j.file), "$PORT", fmt.Sprint(j.c.db.Port), "$PROGRAM", j.client.path()).Replace(text)
}

func (j *job) do(line string) string {
	j.t.Helper()
	out, err := j.c.try(j.client, j.expand(line))
	must(j.t, err)
	return out
}

func (j *job) execute(statements string) {
	j.t.Helper()
	_, err := j.c.db.DB.Exec(j.expand(statements))
	must(j.t, err)
}

// refuses runs a command that must fail and leave the job as it is. It returns the part of the message that matches pattern.
func (j *job) refuses(line, pattern string) string {
	j.t.Helper()
	before := j.versions()
	out, err := j.c.try(j.client, j.expand(line))
	var failure *commandError
	if !errors.As(err, &failure) {
		j.t.Fatalf("%s was not refused:\n%s", j.expand(line), out)
	}
	if after := j.versions(); !slices.EqualFunc(before, after, func(a, b status) bool { return a.ID == b.ID }) {
		j.t.Fatalf("the running jobs have changed from %v to %v after the refusal of %v", before, after, err)
	}
	j.outcome = refused
	return j.find(failure.message, pattern)
}

// find returns the last group of a pattern in a message, or the whole match if it has none.
func (j *job) find(message, pattern string) string {
	j.t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(message)
	if match == nil {
		j.t.Fatalf("the message lacks %q:\n%s", pattern, message)
	}
	return match[len(match)-1]
}

// edit writes a version of the job's file.
func (j *job) edit(version int) {
	j.version = version
	if j.file != "" {
		text, err := os.ReadFile("testdata/" + j.file)
		must(j.t, err)
		must(j.t, os.WriteFile(j.expand("$FILE"), []byte(j.expand(string(text))), 0o644))
	}
}

// start submits the job, and gives it a parallelism and a setting that its submission does not have.
func (j *job) start() {
	must(j.t, os.MkdirAll(j.dir+"/in", 0o755))
	j.edit(1)
	if j.prepare != nil {
		j.prepare(j)
	}
	j.parallelism = 2
	j.do(j.submit)
	j.awaitRunning()
	if !j.bounded {
		j.do("weir rescale $ID --parallelism 2")
		j.exact(j)
	}
	j.configure()
}

func (j *job) configure() {
	j.awaitRunning()
	j.do("weir config set --job $ID " + liveKey + "=" + liveValue)
}

// versions returns those that have not ended.
func (j *job) versions() []status {
	all := ask[struct{ Jobs []status }](j.t, j.c, "weir list --running").Jobs
	return slices.DeleteFunc(all, func(s status) bool { return !strings.Contains(s.Name, j.name) })
}

func (j *job) awaitRunning() (s status) {
	j.t.Helper()
	eventually(j.t, "exactly one version runs", func() error {
		all := j.versions()
		if len(all) != 1 || all[0].State != "RUNNING" || all[0].Tasks != (status{}).Tasks {
			return fmt.Errorf("the versions after %s are %+v", j.id, all)
		}
		s, j.id = all[0], all[0].ID
		return nil
	})
	return s
}

// verify checks I1 and I2.
func (j *job) verify() {
	if j.ended {
		return
	}
	if got := j.awaitRunning().Parallelism; got != j.parallelism {
		j.t.Errorf("the parallelism is %d, want %d", got, j.parallelism)
	}
	values := ask[struct{ Values map[string]string }](j.t, j.c, "weir config get --job "+j.id).Values
	if strings.ReplaceAll(values[liveKey], " ", "") != liveValue {
		j.t.Errorf("the job has lost %s=%s: its settings are %v", liveKey, liveValue, values)
	}
	j.exact(j)
}

func (j *job) discard() {
	for _, s := range j.versions() {
		j.c.do(j.t, "weir cancel "+s.ID)
	}
}
