package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"
)

// action is an entry of the file that the go command writes for -debug-actiongraph.
type action struct {
	Mode, Package       string
	TimeStart, TimeDone time.Time
}

// slowCompile is the least time of a package that is named as slow to compile.
const slowCompile = 2 * time.Second

// phases are the modes of actions that take time, with their names.
var phases = [][2]string{{"build", "compiling"}, {"vet", "vet"}, {"link", "linking"}, {"test run", "running"}}

// timesIn adds up the time of each phase. Actions overlap, so the sum exceeds the wall-clock time.
// It also names the packages that were slowest to compile.
func timesIn(graph string, slowest int) string {
	var actions []action
	content, err := os.ReadFile(graph)
	if err == nil {
		err = json.Unmarshal(content, &actions)
	}
	if err != nil {
		return "The go command has left no times: " + err.Error()
	}
	total, compiling := map[string]time.Duration{}, map[string]time.Duration{}
	for _, a := range actions {
		if !a.TimeDone.IsZero() {
			total[a.Mode] += a.TimeDone.Sub(a.TimeStart)
		}
		if took := a.TimeDone.Sub(a.TimeStart); a.Mode == "build" && took >= slowCompile {
			compiling[dirOf(a.Package)] += took
		}
	}
	var parts []string
	for _, phase := range phases {
		parts = append(parts, fmt.Sprintf("%s %v", phase[1], total[phase[0]].Round(time.Second)))
	}
	text := "Summed over parallel processes: " + strings.Join(parts, ", ")
	names := slices.SortedFunc(maps.Keys(compiling), func(a, b string) int { return cmp.Compare(compiling[b], compiling[a]) })
	parts = nil
	for _, name := range names[:min(slowest, len(names))] {
		parts = append(parts, fmt.Sprintf("%s %.0fs", name, compiling[name].Seconds()))
	}
	if parts != nil {
		text += "\nSlowest to compile: " + strings.Join(parts, ", ")
	}
	return text
}
