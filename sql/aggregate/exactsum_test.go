package aggregate

import (
	"encoding/hex"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

func floatAccumulator(t testing.TB, name string, exact bool, values ...float64) *Accumulator {
	f, err := Bind(Call{Name: name, Args: []types.Type{types.Of(types.Double)}, Retract: true, Exact: exact})
	if err != nil {
		t.Fatal(err)
	}
	a := f.Accumulator()
	for _, x := range values {
		a.Add(floatArg(x), 0)
	}
	return a
}

func floatArg(x float64) []*column.Column { return []*column.Column{{Floats: []float64{x}}} }

func floatResult(a *Accumulator) string {
	var out column.Column
	a.Result(&out, 0)
	return fmt.Sprint(out.Floats[0])
}

// byFractions computes SUM or VAR_POP from its definition.
func byFractions(name string, values []float64) float64 {
	sum, squares, special := new(big.Rat), new(big.Rat), 0.0
	for _, x := range values {
		if isFinite(x) {
			sum.Add(sum, new(big.Rat).SetFloat64(x))
		} else {
			special += x
		}
	}
	rounded, _ := sum.Float64()
	switch {
	case special != 0 && name == "SUM":
		return special
	case special != 0:
		return math.NaN()
	case name == "SUM":
		return rounded
	}
	mean := sum.Quo(sum, big.NewRat(int64(len(values)), 1))
	for _, x := range values {
		d := new(big.Rat).SetFloat64(x)
		d.Sub(d, mean)
		squares.Add(squares, d.Mul(d, d))
	}
	rounded, _ = squares.Float64()
	return rounded / float64(len(values))
}

func TestExactResultsDependOnlyOnTheRows(t *testing.T) {
	extremes := []float64{math.NaN(), math.Inf(1), math.MaxFloat64, math.MaxFloat64, math.SmallestNonzeroFloat64, 1e18, 1e-30, 0}
	for seed := range uint64(200) {
		r, name, rows := rand.New(rand.NewPCG(seed, 0)), []string{"SUM", "VAR_POP"}[seed%2], []float64{0.1}
		a := floatAccumulator(t, name, true, rows...)
		for range 40 {
			x := float64(r.IntN(100000)) / 100
			if r.IntN(5) == 0 {
				x = extremes[r.IntN(len(extremes))] * float64(1-2*r.IntN(2))
			}
			switch i, op := r.IntN(len(rows)), r.IntN(5); {
			case op < 2 && len(rows) > 1:
				a.Retract(floatArg(rows[i]), 0)
				rows = slices.Delete(rows, i, i+1)
			case op == 2:
				rest, err := a.Read(a.Append(nil))
				if err != nil || len(rest) > 0 {
					t.Fatalf("seed %d: %d bytes remain: %v", seed, len(rest), err)
				}
			case op == 3:
				a.Merge(floatAccumulator(t, name, true, x, 0.3))
				rows = append(rows, x, 0.3)
			default:
				a.Add(floatArg(x), 0)
				rows = append(rows, x)
			}
			got, want := floatResult(a), fmt.Sprint(byFractions(name, rows))
			if got != want {
				t.Fatalf("seed %d: %s of %v is %s, want %s", seed, name, rows, got, want)
			}
		}
	}
}

func TestStoredFormsOfFloatSums(t *testing.T) {
	for _, c := range []struct {
		name   string
		exact  bool
		values []float64
		stored string
	}{
		{"SUM", false, []float64{1.5, 2.25}, "0000000000000e400200000000000000"},
		{"SUM", true, []float64{0.1, 0.2}, "343333333333d33f00000000000000800400000000000080bc"},
		{"SUM", true, []float64{-1.5, math.Inf(1)}, "0000000000000000010000000000008004000200010103"},
		{"VAR_POP", false, []float64{1.5, 2.25}, "0200000000000000000000000000fe3f000000000000d23f"},
		{"VAR_POP", true, []float64{1.5, 2.25}, "0100000000000080000000000000000000000000000000000400000003020f000000070275"},
	} {
		written := floatAccumulator(t, c.name, c.exact, c.values...)
		stored := written.Append(nil)
		if hex.EncodeToString(stored) != c.stored {
			t.Errorf("%+v is stored as %x", c, stored)
		}
		other := floatAccumulator(t, c.name, !c.exact)
		rest, err := other.Read(stored)
		if err != nil || len(rest) > 0 || floatResult(other) != floatResult(written) {
			t.Errorf("the other variant reads %+v as %s: %v", c, floatResult(other), err)
		}
	}
}

// A rounded NaN has lost the other rows, so no number may replace it.
func TestRoundedNaNStays(t *testing.T) {
	for _, name := range []string{"SUM", "VAR_POP"} {
		a := floatAccumulator(t, name, true)
		_, err := a.Read(floatAccumulator(t, name, false, 1, 2, math.NaN()).Append(nil))
		a.Retract(floatArg(math.NaN()), 0)
		if err != nil || floatResult(a) != "NaN" {
			t.Errorf("%s is %s: %v", name, floatResult(a), err)
		}
	}
}

func FuzzExactSums(f *testing.F) {
	names := []string{"SUM", "VAR_POP"}
	for _, name := range names {
		f.Add(floatAccumulator(f, name, true, 1e300, 1, 1e-300).Append(nil))
	}
	f.Fuzz(func(t *testing.T, stored []byte) {
		for _, name := range names {
			a := floatAccumulator(t, name, true)
			if _, err := a.Read(stored); err != nil {
				continue
			}
			a.Add(floatArg(0.1), 0)
			floatResult(a) // it must not panic
		}
	})
}

func BenchmarkFloatUpdate(b *testing.B) {
	for _, name := range []string{"SUM", "VAR_POP"} {
		for _, exact := range []bool{false, true} {
			b.Run(fmt.Sprint(name, "/exact=", exact), func(b *testing.B) {
				a, arg, out := floatAccumulator(b, name, exact, 0.1, 12345.67), floatArg(19.99), new(column.Column)
				for b.Loop() {
					a.Add(arg, 0)
					a.Retract(arg, 0)
					a.Result(out, 0)
				}
			})
		}
	}
}
