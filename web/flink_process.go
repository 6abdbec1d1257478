package web

import (
	"fmt"
	"os"
	"runtime"
	"strings"
)

// This file tells of a process what Flink's pages show of a JVM.

func init() {
	declareFlink(
		route{
			method: get, path: "/jobmanager/environment", leader: true, answer: getFlinkEnvironment, out: flinkEnvironment{},
			doc: "The runtime of the leader.",
		},
		route{
			method: get, path: "/jobmanager/thread-dump", leader: true, answer: getFlinkThreadDump, out: flinkThreadDump{},
			doc: "The goroutines of the leader.",
		},
		route{
			method: get, path: "/jobmanager/profiler", leader: true, answer: getFlinkProfiles, out: flinkProfiles{},
			doc: "Always empty: Weir's own web UI takes profiles.",
		},
		route{
			method: get, path: "/taskmanagers/{taskmanagerid}/thread-dump", answer: ofTaskManager(getFlinkThreadDump),
			out: flinkThreadDump{},
			doc: "The goroutines of a taskmanager's process, and of its worker processes.",
		},
		route{
			method: get, path: "/taskmanagers/{taskmanagerid}/profiler", answer: ofTaskManager(getFlinkProfiles), out: flinkProfiles{},
			doc: "Always empty.",
		},
	)
}

type flinkEnvironment struct {
	JVM       flinkJVM `json:"jvm"`
	Classpath []string `json:"classpath"`
}

type flinkJVM struct {
	Version string   `json:"version"`
	Arch    string   `json:"arch"`
	Options []string `json:"options"`
}

func getFlinkEnvironment(r *request) (reply, error) {
	return ok(flinkEnvironment{flinkJVM{"Weir " + r.cluster().Self().Version + ", " + runtime.Version(), runtime.GOARCH, []string{}}, []string{}})
}

type flinkThreadDump struct {
	Threads []flinkThread `json:"threadInfos"`
}

type flinkThread struct {
	Name string `json:"threadName"`
	Text string `json:"stringifiedThreadInfo"`
}

// maxStacks bounds the stacks of all goroutines, in bytes.
const maxStacks = 4 << 20

// Stacks has the stacks of all goroutines of a process, as Go prints them.
type Stacks struct {
	PID  int
	Text string
}

// OwnStacks returns those of this process.
func OwnStacks() Stacks {
	text := make([]byte, maxStacks)
	return Stacks{os.Getpid(), string(text[:runtime.Stack(text, true)])}
}

// getFlinkThreadDump has a thread for each goroutine of the node. Those of its worker processes follow, with their process in front.
func getFlinkThreadDump(r *request) (reply, error) {
	var out flinkThreadDump
	add := func(prefix string, s Stacks) {
		for one := range strings.SplitSeq(s.Text, "\n\n") {
			name, _, _ := strings.Cut(one, ":")
			out.Threads = append(out.Threads, flinkThread{prefix + name, prefix + one + "\n\n"})
		}
	}
	add("", OwnStacks())
	for _, s := range r.cluster().WorkerStacks(r.Context()) {
		add(fmt.Sprintf("worker process %d, ", s.PID), s)
	}
	return ok(out)
}

type flinkProfiles struct {
	Profiles []string `json:"profilingList"`
}

// getFlinkProfiles: profiles are pictures of our own page, and none are kept as files.
func getFlinkProfiles(*request) (reply, error) { return ok(flinkProfiles{[]string{}}) }
