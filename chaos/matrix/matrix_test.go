//go:build linux

package matrix

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/tabwriter"

	"github.com/weirstream/weir/internal/testing/wait"
)

var (
	onlyKinds      = flag.String("matrix.kinds", "", "the kinds of jobs, with spaces between them; by default all")
	onlyOperations = flag.String("matrix.operations", "", "the operations in their order, with spaces between them; by default all")
	sample         = flag.Int("matrix.sample", 0, "cross only this many kinds with as many operations")
	seed           = flag.Uint64("matrix.seed", 1, "chooses the sample, and the actors to kill")
	patience       = flag.Duration("matrix.patience", wait.Patience, "the limit of each command and each wait")
)

// The outcomes of a pair. All but the last include exact output.
const (
	exact   = "exact"
	refused = "refused" // and the advice was followed
	absent  = "-"       // the job has no such actor
	failed  = "FAILED"
)

func TestMatrix(t *testing.T) {
	if current.path() == "" {
		t.Skip("make test-matrix runs this with the binaries")
	}
	random := rand.New(rand.NewPCG(*seed, 0))
	possible := slices.DeleteFunc(slices.Clone(operations), func(o operation) bool {
		return *sample > 0 && o.needs != "" && o.needs.path() == ""
	})
	rows, names := choose(t, random, possible, *onlyOperations, func(o operation) string { return o.name })
	columns, titles := choose(t, random, kinds, *onlyKinds, func(k *kind) string { return k.title })
	t.Logf("to repeat: make test-matrix SEED=%d KINDS='%s' ONLY='%s'", *seed, strings.Join(titles, " "), strings.Join(names, " "))

	r := &round{cluster: newCluster(t), jobs: make([]*job, len(columns))}
	checkJobCommands(t, r.do(t, "weir help"))
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	defer table.Flush()
	fmt.Fprintf(table, "\t%s\n", strings.Join(titles, "\t"))
	for _, o := range rows {
		t.Run(o.name, func(t *testing.T) {
			outcomes := slices.Repeat([]string{failed}, len(columns))
			defer func() { fmt.Fprintf(table, "%s\t%s\n", o.name, strings.Join(outcomes, "\t")) }()
			r.run(t, o, columns)
			for i, j := range r.jobs {
				outcomes[i] = j.outcome
			}
		})
	}
}

// choose returns the named items or all, or a sample of those.
func choose[T any](t *testing.T, random *rand.Rand, all []T, only string, name func(T) string) (chosen []T, names []string) {
	var known []string
	for _, v := range all {
		known = append(known, name(v))
	}
	names = strings.Fields(cmp.Or(only, strings.Join(known, " ")))
	if *sample > 0 {
		random.Shuffle(len(names), func(a, b int) { names[a], names[b] = names[b], names[a] })
		names = names[:min(*sample, len(names))]
	}
	for _, n := range names {
		if !slices.Contains(known, n) {
			t.Fatalf("%q is not one of %v", n, known)
		}
		chosen = append(chosen, all[slices.Index(known, n)])
	}
	return chosen, names
}

// round applies an operation to one job of each kind. Its cluster and its jobs stay for the next operation.
type round struct {
	*cluster
	jobs   []*job
	number int
}

func (r *round) run(t *testing.T, o operation, columns []*kind) {
	if o.needs != "" && o.needs.path() == "" {
		t.Fatalf("set %s to the binary of the last release", o.needs)
	}
	r.record("===== " + o.name + "\n")
	if b := cmp.Or(o.nodes, current); r.build != b {
		r.create(t, b)
		clear(r.jobs)
	}
	r.number++
	for i, k := range columns {
		name := fmt.Sprintf("%s_%03d", k.title, r.number)
		r.jobs[i] = cmp.Or(r.jobs[i], &job{kind: k, c: r.cluster, name: name, dir: filepath.Join(r.dir, name)})
		r.jobs[i].client, r.jobs[i].outcome = r.build, exact
	}
	complete := false
	t.Cleanup(func() { r.tidy(t, complete) })
	r.each(t, "start", func(j *job) {
		if j.id == "" {
			j.start()
		}
		j.feed()
	})
	if o.cluster != nil {
		o.cluster(t, r)
	}
	r.each(t, "result", func(j *job) {
		o.entries.of(j.kind)[0](j)
		j.verify()
	})
	r.checkNodes(t)
	complete = true
}

// tidy discards what the next operation cannot use. After an incomplete operation, that is the whole cluster.
func (r *round) tidy(t *testing.T, complete bool) {
	if !complete {
		r.build = ""
	}
	for i, j := range r.jobs {
		j.t = t
		j.pause()
		if complete && (j.outcome == failed || j.input == nil) {
			r.jobs[i] = nil
			j.discard()
		}
	}
}

func (r *round) healthy() []*job {
	return slices.DeleteFunc(slices.Clone(r.jobs), func(j *job) bool { return j.outcome == failed })
}

// each runs a phase for all jobs at once, because they mostly wait for checkpoints.
func (r *round) each(t *testing.T, phase string, do func(*job)) {
	var all sync.WaitGroup
	for _, j := range r.healthy() {
		all.Go(func() {
			passed := t.Run(j.title+"/"+phase, func(t *testing.T) {
				j.t = t
				do(j)
			})
			if !passed {
				j.outcome = failed
			}
		})
	}
	all.Wait()
}
