package ml_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/ml"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/stream"
)

func start(t *testing.T, job *stream.Job, cfg local.Config) *local.Execution {
	t.Helper()
	x, err := local.Start(job, cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(x.Close)
	return x
}

// obstacle slows the rows of a job down until it is lifted, so that a test can disturb the job at any speed of the machine.
type obstacle struct {
	from          int64 // the number of rows that pass at once
	rows          atomic.Int64
	fails, lifted atomic.Bool
}

func (o *obstacle) columns(v *record, r *ml.Row) {
	if o.rows.Add(1) > o.from && !o.lifted.Load() {
		if o.fails.CompareAndSwap(true, false) {
			panic("an injected failure")
		}
		wait.Elapse(200 * time.Microsecond) // a slow function
	}
	columns(v, r)
}

// disturb runs a job through a failure, a rescale from 4 to 2, and a stop and a restore at parallelism 3.
func (o *obstacle) disturb(t *testing.T, build func() *stream.Job, cfg local.Config) {
	cfg.Parallelism, cfg.CheckpointInterval, cfg.CheckpointDir = 4, 10*time.Millisecond, t.TempDir()
	x := start(t, build(), cfg)
	advance := func() {
		now := max(o.from, o.rows.Load())
		wait.During(t, x, "more rows", func() bool { return o.rows.Load() > now+100 })
	}
	advance()
	must(x.Savepoint(context.Background(), "savepoints"))
	o.fails.Store(true)
	wait.During(t, x, "the failure", func() bool { return !o.fails.Load() })
	advance()
	attempt := x.Status().FirstAttempt
	wait.During(t, x, "the rescale", func() bool { return x.Rescale(context.Background(), 2) == nil })
	wait.During(t, x, "the new deployment", func() bool { s := x.Status(); return s.FirstAttempt > attempt && s.Rescale == "" })
	advance()
	x.Stop()
	must(x.Wait())
	x.Close()
	before := o.rows.Load()
	o.lifted.Store(true)
	cfg.Parallelism, cfg.Restore = 3, "latest"
	if run(t, build(), cfg); o.rows.Load() == before {
		t.Fatal("the job had ended before it was stopped")
	}
}

func TestFitAcrossAFailureAndARescale(t *testing.T) {
	train, test := halves("breast_cancer")
	o, total := &obstacle{from: 5 * int64(len(train))}, memory.Collect[ml.Classification]()
	o.disturb(t, func() *stream.Job {
		job := stream.NewJob("fit")
		data := ml.From(stream.From(job, memory.Source(train, nil, memory.Splits(4)), stream.NoWatermarks[record]()), o.columns)
		models := ml.Fit(data, ml.Pipeline{ml.StandardScaler{}, ml.LogisticRegression{L2: 1}})
		ml.Evaluate[ml.Classification](ml.Transform(source(job, test, 4), models, ml.OutcomeOf)).To(total)
		return job
	}, local.Config{})
	if e := only(t, total); e.Correct != 113 || e.Rows != 113 {
		t.Errorf("%d of %d right", e.Correct, e.Rows)
	}
	near(t, "the log loss", only(t, total).LogLoss(), 0.042075, sixDigits)
}

// cycle repeats the data set. Each of the keys in Text gets the rows in the order of the file.
func cycle(job *stream.Job, all []record, rounds, keys int) stream.Stream[record] {
	return stream.From(job, generator.New(int64(len(all)*rounds*keys), func(n int64, v *record) stream.Time {
		*v = all[int(n)/keys%len(all)]
		v.Text = fmt.Sprint(int(n) % keys)
		return stream.Time(n)
	}, generator.Splits(1)), stream.NoWatermarks[record](), stream.Parallelism(1))
}

var learners = ml.Pipeline{
	ml.RunningScaler{}, ml.OnlineKMeans{K: 3}, ml.FTRL{Columns: output("ftrl")}, ml.HoeffdingTree{Columns: output("tree")},
	ml.Assembler{Inputs: []string{ml.Features, ml.Score, "ftrl.score", "tree.score"}}, ml.OnlineLogisticRegression{},
}

func TestLearnAcrossAFailureAndARescale(t *testing.T) {
	all, path := dataSet("phishing"), filepath.Join(t.TempDir(), "model")
	want, _ := learn(t, slices.Repeat(all, 16), learners...)
	o, reports := &obstacle{from: 1000}, memory.Collect[ml.Classification]()
	o.disturb(t, func() *stream.Job {
		job := stream.NewJob("learn")
		outcomes, models := ml.Learn(ml.From(cycle(job, all, 16, 1), o.columns), learners, ml.Publishing{Rows: 300}, ml.OutcomeOf)
		ml.Save(models, path)
		ml.Evaluate[ml.Classification](outcomes).To(reports)
		return job
	}, local.Config{})
	if !slices.Equal(must(os.ReadFile(path)), must(want.MarshalBinary())) || only(t, reports).Rows != 20_000 {
		t.Errorf("the saved model differs from that of a plain run, or %d rows are not all", only(t, reports).Rows)
	}
}

func TestLearnKeyedAcrossAFailureAndARescale(t *testing.T) {
	const keys = 24
	all := dataSet("phishing")
	for name, cfg := range map[string]local.Config{"heap": {}, "disk": {StateDir: t.TempDir(), StateMemory: 16 << 20}} {
		t.Run(name, func(t *testing.T) {
			if testing.Short() && name == "disk" {
				t.Skip("the disk backend is slow")
			}
			o, total := &obstacle{from: 1000}, memory.Collect[ml.Classification]()
			o.disturb(t, func() *stream.Job {
				job := stream.NewJob("keyed")
				outcomes := ml.LearnKeyed(ml.From(cycle(job, all, 1, keys), o.columns), func(v *record) string { return v.Text },
					ml.Pipeline{ml.RunningScaler{}, ml.OnlineLogisticRegression{}}, ml.OutcomeOf)
				ml.Evaluate[ml.Classification](outcomes).To(total)
				return job
			}, cfg)
			near(t, "the number right", float64(only(t, total).Correct), keys*1116, 0)
			near(t, "the log loss", only(t, total).LogLoss(), 0.330112, sixDigits)
		})
	}
}

func TestLearnRestoredAfterEveryRow(t *testing.T) {
	job := stream.NewJob("verify")
	ml.Learn(source(job, nil, 1), ml.Pipeline{ml.RunningScaler{}, ml.HoeffdingTree{GracePeriod: 5, Tau: 9}}, ml.Publishing{},
		func(_ *record, r *ml.Row) string { return fmt.Sprint("score ", r.Number(ml.Score)) })
	var script []ot.Event
	for i, v := range blobs(30) {
		script = append(script, ot.Record(0, v, stream.Time(i)))
	}
	got := fmt.Sprint(ot.Verify(t, ot.Case{New: func() operators.Operator { return job.Graph().Nodes[1].New() }, Script: script}))
	if strings.Count(got, "score ") != 30 {
		t.Error(got)
	}
}

func TestRestoreRefusesOtherSettings(t *testing.T) {
	cfg := local.Config{CheckpointDir: t.TempDir(), CheckpointInterval: time.Hour}
	build := func(rate float64) (*stream.Job, *memory.Collector[ml.Model]) {
		job := stream.NewJob("settings")
		_, models := ml.Learn(ml.From(endless(job), columns), ml.Pipeline{ml.OnlineLogisticRegression{Rate: rate}},
			ml.Publishing{Interval: time.Millisecond}, ml.OutcomeOf)
		return job, collect(models)
	}
	job, models := build(0.1)
	x := start(t, job, cfg)
	wait.During(t, x, "two models", func() bool { return len(models.Written()) > 1 })
	x.Stop()
	must(x.Wait())
	job, _ = build(0.2)
	cfg.Restore = "latest"
	_, err := local.Run(context.Background(), job, cfg)
	wantError(t, err, "trained with other stages or settings")
}

// constant returns a model that predicts y.
func constant(y float64) ml.Model {
	return must(ml.NewModel(ml.LinearModel{Weights: [][]float64{{0}}, Intercepts: []float64{y}}))
}

func endless(job *stream.Job) stream.Stream[record] {
	return stream.From(job, generator.New(0, func(n int64, v *record) stream.Time {
		*v = row(0, 1)
		return stream.Time(n)
	}, generator.Splits(4), generator.Rate(5000)), stream.Monotonous[record]())
}

// The predictions go through event-time windows, which close only if the models do not hold back the watermark.
func TestServingSwapsWithoutARestart(t *testing.T) {
	path, windows := filepath.Join(t.TempDir(), "model"), memory.Collect[[]float64]()
	build := func() *stream.Job {
		job := stream.NewJob("serve")
		predictions := ml.Transform(ml.From(endless(job), columns), ml.Watch(job, path, time.Millisecond),
			func(_ *record, r *ml.Row) float64 { return r.Number(ml.Prediction) })
		stream.ApplyWindow(stream.WindowAll(predictions, stream.TumblingWindow(50*time.Millisecond)),
			func(_ *stream.WindowResult[stream.Whole], all []float64, out *stream.Collector[[]float64]) {
				out.Emit(slices.Clone(all))
			}).To(windows)
		return job
	}
	cfg := local.Config{Parallelism: 4, CheckpointDir: t.TempDir(), CheckpointInterval: 10 * time.Millisecond}
	x := start(t, build(), cfg)
	serves := func(y float64) {
		t.Helper()
		seen := len(windows.Values())
		wait.During(t, x, fmt.Sprint("a window of ", y), func() bool {
			all := windows.Values()
			return len(all) > seen+2 && slices.Equal(all[len(all)-1], slices.Repeat([]float64{y}, 50))
		})
	}
	wait.During(t, x, "checkpoints without a model", func() bool { return len(x.Checkpoints()) > 2 })
	for _, y := range []float64{1, 2, 1} {
		constant(y).WriteFile(path)
		serves(y)
	}
	os.WriteFile(path, []byte("half a model"), 0o600)
	serves(1)
	constant(3).WriteFile(path)
	serves(3)
	x.Stop()
	if r := must(x.Wait()); r.Status.Restarts != 0 || r.Late != 0 || r.Rejected == 0 {
		t.Errorf("%d restarts, %d late, %d rejected", r.Status.Restarts, r.Late, r.Rejected)
	}
	x.Close()

	os.Remove(path) // the model comes from the checkpoint
	cfg.Parallelism, cfg.Restore = 3, "latest"
	x = start(t, build(), cfg)
	serves(3)
	for _, w := range windows.Values() {
		if len(w) != 50 {
			t.Fatalf("a window has %d predictions", len(w))
		}
	}
}

func TestSkippedRowsLeaveNoTrace(t *testing.T) {
	all := dataSet("phishing")[:50]
	want, _ := learn(t, all, learners...)
	bad := []record{row(1, 1, 2), {X: all[0].X, Y: 2}, row(0, append(all[0].X.Floats()[1:], nan)...)}
	bad = append(bad, row(0, append(all[0].X.Floats()[1:], 1e200)...))
	job := stream.NewJob("skip")
	data := source(job, slices.Concat(all[:10], bad, all[10:]), 1).SkipInvalid()
	outcomes, models := ml.Learn(data, learners, ml.Publishing{}, ml.OutcomeOf)
	learned, trained := collect(outcomes), collect(models)
	served := collect(ml.Transform(source(job, slices.Concat(bad[:1], all), 1).SkipInvalid(), models, ml.OutcomeOf))
	run(t, job, local.Config{})
	same := slices.Equal(must(only(t, trained).MarshalBinary()), must(want.MarshalBinary()))
	if len(learned.Values()) != 50 || len(served.Values()) != 50 || !same {
		t.Errorf("%d rows learned and %d served, or the model differs", len(learned.Values()), len(served.Values()))
	}
}

func TestMistakesInJobs(t *testing.T) {
	good, sgd, dir := []record{row(0, 1), row(1, 2)}, ml.Pipeline{ml.OnlineLogisticRegression{}}, t.TempDir()
	os.WriteFile(filepath.Join(dir, "damaged"), []byte("WEIRML"), 0o600)
	constant(0.5).WriteFile(filepath.Join(dir, "good"))
	online := func(records []record, p ml.Pipeline, opts ...stream.Option) func(*stream.Job) stream.Stream[ml.Outcome] {
		return func(job *stream.Job) stream.Stream[ml.Outcome] {
			outcomes, _ := ml.Learn(source(job, records, 1), p, ml.Publishing{}, ml.OutcomeOf, opts...)
			return outcomes
		}
	}
	serving := func(models func(*stream.Job) stream.Stream[ml.Model]) func(*stream.Job) stream.Stream[ml.Outcome] {
		return func(job *stream.Job) stream.Stream[ml.Outcome] {
			return ml.Transform(source(job, good, 1), models(job), ml.OutcomeOf)
		}
	}
	load := func(name string) func(*stream.Job) stream.Stream[ml.Outcome] {
		return serving(func(job *stream.Job) stream.Stream[ml.Model] { return ml.Load(job, filepath.Join(dir, name)) })
	}
	for want, build := range map[string]func(*stream.Job) stream.Stream[ml.Outcome]{
		`OnlineLogisticRegression: column "features" has NaN`: online([]record{row(0, nan)}, sgd),
		"has 2 dimensions, but 1 are expected":                online([]record{row(0, 1), row(0, 1, 2)}, sgd),
		"for more classes use HoeffdingTree or Fit":           online([]record{row(2, 1)}, sgd),
		"KMeans, needs batch training":                        online(good, ml.Pipeline{ml.KMeans{K: 1}}),
		"has no online stage":                                 online(good, ml.Pipeline{ml.Normalizer{}}),
		"the pipeline has no stages":                          online(good, nil),
		"cannot have Parallelism(2)":                          online(good, sgd, stream.Parallelism(2)),
		"cannot be set":                                       online(good, ml.Pipeline{ml.FTRL{Weights: []float64{1}}}),
		"no such file":                                        load("missing"),
		"damaged or truncated":                                load("damaged"),
		"cannot evaluate the prediction 0.5":                  load("good"),
		"invalid model: it is damaged": serving(func(job *stream.Job) stream.Stream[ml.Model] {
			return ml.Watch(job, filepath.Join(dir, "damaged"), time.Second)
		}),
		"has ended without a model": serving(func(job *stream.Job) stream.Stream[ml.Model] {
			_, models := ml.Learn(source(job, nil, 1), sgd, ml.Publishing{}, ml.OutcomeOf)
			return models
		}),
		"Fit cannot skip": serving(func(job *stream.Job) stream.Stream[ml.Model] {
			return ml.Fit(source(job, good, 1).SkipInvalid(), ml.Pipeline{ml.IDF{}})
		}),
	} {
		job := stream.NewJob("mistake")
		collect(ml.Evaluate[ml.Classification](build(job)))
		_, err := local.Run(context.Background(), job, local.Config{CheckpointInterval: time.Hour}) // which would restart the job
		wantError(t, err, want)
	}
}
