package recovery

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"time"

	"github.com/weirstream/weir/bench"
	"github.com/weirstream/weir/bench/versus"
	"github.com/weirstream/weir/internal/launch"
)

// Plan is what is measured.
type Plan struct {
	Engines []Engine // the first one is compared with the others
	Scenes  []Scene
	Rounds  int
	// Settle is how long a cluster is left alone before it counts as idle.
	Settle time.Duration
}

// Result is what was measured.
type Result struct {
	When     time.Time         `json:"when"`
	Machine  map[string]string `json:"machine"`
	Engines  []*Measured       `json:"engines"`
	Skipped  []string          `json:"skipped,omitempty"`
	Failures []string          `json:"failures,omitempty"`
}

// Measured is one engine. Samples has a value for each round, in milliseconds or bytes.
type Measured struct {
	Name string `json:"name"`
	About
	Samples map[Measure][]float64 `json:"samples"`
}

// Drive plays all scenes on all engines in turn. It goes on when one fails, and says so in the result. When it is told to end, its
// error comes with what was measured until then.
func Drive(ctx context.Context, p *Plan, progress io.Writer) (*Result, error) {
	res := &Result{When: time.Now().UTC().Truncate(time.Second), Machine: versus.Facts()}
	var able []Engine
	for _, e := range p.Engines {
		fmt.Fprintf(progress, "building %s\n", e.Name())
		err := e.Prepare(ctx)
		if errors.Is(err, versus.ErrMissing) {
			res.Skipped = append(res.Skipped, fmt.Sprintf("%s: %v", e.Name(), err))
			fmt.Fprintln(progress, "SKIPPED:", res.Skipped[len(res.Skipped)-1])
			continue
		}
		m := &Measured{Name: e.Name(), Samples: map[Measure][]float64{}}
		if err == nil {
			m.About, err = e.About()
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", e.Name(), err)
		}
		total := int64(0)
		for _, part := range m.Install {
			total += part.Bytes
		}
		m.Samples[Installed] = []float64{float64(total)}
		able, res.Engines = append(able, e), append(res.Engines, m)
	}
	if len(able) == 0 {
		return nil, fmt.Errorf("no engine can be run: %s", res.Skipped)
	}
	launcher := launch.New()
	defer launcher.Close()
	for round := range p.Rounds {
		for i := range able {
			k := (i + round) % len(able)
			for j := range p.Scenes {
				if err := ctx.Err(); err != nil {
					return res, err
				}
				p.play(ctx, &p.Scenes[j], able[k], res, res.Engines[k], launcher, fmt.Sprintf("%d/%d", round+1, p.Rounds), progress)
			}
		}
	}
	return res, nil
}

// play plays one scene once. What it measured counts only if it came to its end (I1).
func (p *Plan) play(ctx context.Context, scene *Scene, e Engine, res *Result, m *Measured, l *launch.Launcher, round string, progress io.Writer) {
	if _, ok := e.(*weir); scene.Weir && !ok {
		return
	}
	got := map[Measure]float64{}
	before := bench.Share()
	dir, err := p.perform(ctx, scene, e, l, got)
	got[Quiet] = min(before, bench.Share())
	if ctx.Err() != nil { // somebody has had enough
		_ = os.RemoveAll(dir) // it is temporary
		return
	}
	if err != nil {
		text := fmt.Sprintf("%s: %s, round %s: %v; its logs are in %s", e.Name(), scene.Name, round, err, dir)
		res.Failures = append(res.Failures, text)
		fmt.Fprintln(progress, "FAILED:", text)
		return
	}
	fmt.Fprintf(progress, "%s  %-6s %-6s", round, e.Name(), scene.Name)
	for _, line := range lines {
		if v, ok := got[line.measure]; ok {
			m.Samples[line.measure] = append(m.Samples[line.measure], v)
			fmt.Fprintf(progress, "  %s %s", line.measure, line.text(v))
		}
	}
	fmt.Fprintln(progress)
}

// perform returns the directory of the cluster, which is left when there is an error.
func (p *Plan) perform(ctx context.Context, scene *Scene, e Engine, l *launch.Launcher, got map[Measure]float64) (dir string, err error) {
	ctx, cancel := context.WithTimeout(ctx, sceneTime)
	defer cancel()
	if dir, err = os.MkdirTemp("", "weir-recovery-"); err != nil {
		return "", err
	}
	defer func() {
		if err == nil {
			err = errors.Join(err, os.RemoveAll(dir))
		}
	}()
	site, err := e.Open(dir, scene.masters)
	if err != nil {
		return dir, err
	}
	if ports, ok := site.(interface{ Release() }); ok {
		defer ports.Release()
	}
	s := &stage{site: site, dir: dir, settle: p.Settle, launcher: l, note: func(m Measure, v float64) { got[m] = v }}
	err = scene.play(ctx, s)
	return dir, errors.Join(err, s.close())
}

// Add puts the samples of an earlier result before those of r, so that a long comparison can be made in pieces.
func (r *Result) Add(earlier *Result) error {
	if !maps.Equal(r.Machine, earlier.Machine) {
		return fmt.Errorf("the earlier result is of another machine (%s): measure everything anew", versus.Words(earlier.Machine))
	}
	for _, old := range earlier.Engines {
		i := slices.IndexFunc(r.Engines, func(m *Measured) bool { return m.Name == old.Name })
		if i < 0 {
			r.Engines = append(r.Engines, old)
			continue
		}
		now := r.Engines[i]
		if !reflect.DeepEqual(now.About, old.About) {
			return fmt.Errorf("the earlier result is of another build of %s (%s): measure everything anew", old.Name, old.Version)
		}
		for m, values := range old.Samples {
			if m != Installed {
				now.Samples[m] = append(slices.Clone(values), now.Samples[m]...)
			}
		}
	}
	r.Failures = append(slices.Clone(earlier.Failures), r.Failures...)
	order := func(m *Measured) int { return slices.Index(engineNames, m.Name) }
	slices.SortStableFunc(r.Engines, func(a, b *Measured) int { return order(a) - order(b) })
	return nil
}

// engineNames are those of Engines.
var engineNames = []string{"weir", "flink"}

// Engines are all, built in a directory.
func Engines(root, bin string) []Engine { return []Engine{Weir(root, bin), Flink(root, bin)} }

// resultFile is the name of the JSON.
const resultFile = "recovery.json"

// Read reads the result that Write has written to a directory.
func Read(dir string) (*Result, error) {
	b, err := os.ReadFile(filepath.Join(dir, resultFile))
	if err != nil {
		return nil, err
	}
	r := &Result{}
	if err := json.Unmarshal(b, r); err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(dir, resultFile), err)
	}
	return r, nil
}
