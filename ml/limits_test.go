package ml_test

import (
	"fmt"
	"math"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/ml"
	"github.com/weirstream/weir/stream"
)

func numbered(n int, f func(x float64) record) []record {
	all := make([]record, n)
	for i := range all {
		all[i] = f(float64(i))
	}
	return all
}

// fitting makes a trial that fits a stage to n records.
func fitting(s ml.Stage, f func(x float64) record) func(n int) error {
	return func(n int) error {
		_, err := tryFit(numbered(n, f), 1, s)
		return err
	}
}

// lastDimension is a record of a class whose only feature is the last of size.
func lastDimension(class float64, size int) record {
	return record{X: ml.Sparse(size, []int32{int32(size - 1)}, []float64{class}), Y: class}
}

// The limits that docs/go/ml.md states, at each and past it.
func TestLimits(t *testing.T) {
	distinct := func(x float64) record { return record{X: ml.Dense(x), Text: fmt.Sprint(x)} }
	logistic := ml.LogisticRegression{L2: 1, Convergence: ml.Convergence{MaxPasses: 1}}
	for name, c := range map[string]struct {
		limit   int
		refusal string
		trial   func(n int) error
	}{
		"classes":        {1000, "from 0 to 999", fitting(ml.MultinomialNB{}, func(x float64) record { return row(x, 1) })},
		"indexed values": {1 << 20, "more than 1048576 distinct values", fitting(indexer, distinct)},
		"imputed values": {1 << 20, "more than 1048576 distinct values", fitting(ml.Imputer{Strategy: ml.Median}, distinct)},
		"categories":     {1 << 20, "more than 1048576 distinct values", fitting(ml.CategoricalNB{}, distinct)},
		"rows of KNN":    {1 << 20, "more than 1048576 rows", fitting(ml.KNN{}, distinct)},
		"clusters": {10_000, "between 1 and 10000", func(n int) error {
			centers := make([][]float64, n)
			for i := range centers {
				centers[i] = []float64{float64(i)}
			}
			return fitting(ml.KMeans{Initial: centers}, distinct)(10)
		}},
		"hashed dimensions": {1 << 24, "between 1 and 16777216", func(n int) error {
			return fitting(ml.FeatureHasher{Inputs: []string{"text"}, Size: n}, distinct)(1)
		}},
		"dimensions": {1 << 24, "between 1 and 16777216", func(n int) error {
			return fitting(logistic, func(x float64) record { return lastDimension(x, n) })(2)
		}},
		"weights": {1 << 22, "the limit is 16777216", func(n int) error {
			return fitting(logistic, func(x float64) record { return lastDimension(x, n) })(4)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			if c.limit > 1000 {
				skipUnlessLimits(t)
			}
			if err := c.trial(c.limit); err != nil {
				t.Errorf("at the limit: %v", err)
			}
			wantError(t, c.trial(c.limit+1), c.refusal)
		})
	}
}

func skipUnlessLimits(t *testing.T) {
	if os.Getenv("WEIR_TEST_LIMITS") == "" {
		t.Skip("needs seconds and gigabytes: make test-limits runs it")
	}
}

func TestLimitOfWaitingRecords(t *testing.T) {
	skipUnlessLimits(t)
	var read atomic.Int64
	serve := func(n int) (*local.Execution, *memory.Collector[bool], string) {
		job, path := stream.NewJob("waiting"), t.TempDir()+"/model"
		in := stream.From(job, memory.Source(slices.Repeat([]record{row(0, 1)}, n), nil), stream.NoWatermarks[record]())
		data := ml.From(in.Filter(func(*record) bool { return read.Add(1) > 0 }), columns)
		out := collect(ml.Transform(data, ml.Watch(job, path, 10*time.Millisecond), func(*record, *ml.Row) bool { return true }))
		return start(t, job, local.Config{}), out, path
	}
	x, out, path := serve(ml.MaxWaiting)
	wait.During(t, x, "all records", func() bool { return read.Load() == ml.MaxWaiting })
	if err := must(ml.NewModel(ml.Normalizer{})).WriteFile(path); err != nil {
		t.Fatal(err)
	}
	wait.During(t, x, "all results", func() bool { return len(out.Written()) == ml.MaxWaiting })
	x, _, _ = serve(ml.MaxWaiting + 1)
	_, err := x.Wait()
	wantError(t, err, "more than 1048576 records wait")
}

// Past these limits the method changes, and the result stays right.
func TestLimitsOfExactMethods(t *testing.T) {
	for _, scores := range []int{ml.MaxScores, ml.MaxScores + 2} {
		var e ml.ROC
		for i := range scores { // each positive outranks the negatives before it
			e.Add(&ml.Outcome{Label: float64(i % 2), Score: float64(i)})
		}
		tolerance := 1e-12
		if scores > ml.MaxScores {
			tolerance = 1e-4
		}
		near(t, "the area", e.AUC(), 0.5+1/float64(scores), tolerance)
	}
	for _, size := range []int{256, 257} {
		train := numbered(size+1, func(x float64) record { // the label is the sum of the features
			v := record{X: ml.Dense(make([]float64, size)...)}
			if int(x) < size {
				v.X.Values[int(x)], v.Y = x+1, x+1
			}
			return v
		})
		ones := record{X: ml.Dense(slices.Repeat([]float64{1}, size)...)}
		if got := apply(t, fit(t, train, ml.LinearRegression{}), ones).Number(ml.Prediction); math.Abs(got-float64(size)) > 1e-2 {
			t.Errorf("%d dimensions: the prediction is %v", size, got)
		}
	}
}
