package web

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// TestRoutesAreDescribed holds routes and openapi.yaml to each other (I1).
func TestRoutesAreDescribed(t *testing.T) {
	d := loadDocument(t)
	var registered []string
	for _, r := range routes {
		registered = append(registered, r.patterns()...)
		if r.upload == nil && (r.answer == nil) == (r.stream == nil) || r.upload != nil && (r.answer != nil || r.stream != nil) {
			t.Errorf("%s %s: exactly one of answer, stream and upload must be set", r.method, r.path)
		}
		op := d.operation(r.method, r.path)
		if open := op["security"] != nil; open != r.open {
			t.Errorf("%s %s: open is %t, openapi.yaml says %t", r.method, r.path, r.open, open)
		}
	}
	slices.Sort(registered)
	if diff := cmp.Diff(d.operations(), registered); diff != "" {
		t.Errorf("openapi.yaml (-) and the routes (+) differ:\n%s", diff)
	}
}

// TestParametersAreDescribed finds path parameters without a description, and descriptions that nothing refers to.
func TestParametersAreDescribed(t *testing.T) {
	d := loadDocument(t)
	text := string(openAPI)
	for path, item := range d.at("paths") {
		var want, got []string
		for _, part := range strings.Split(path, "/") {
			if name, ok := strings.CutPrefix(part, "{"); ok {
				want = append(want, strings.TrimSuffix(name, "}"))
			}
		}
		list, _ := item.(object)["parameters"].([]any)
		for _, p := range list {
			o, err := d.resolve(p.(object))
			if err != nil {
				t.Fatal(err)
			}
			got = append(got, o["name"].(string))
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s describes the parameters %q", path, got)
		}
	}
	for name := range d.at("components", "schemas") {
		if name != "Event" && !strings.Contains(text, "'#/components/schemas/"+name+"'") {
			t.Errorf("nothing refers to schema %s", name)
		}
	}
	for name := range d.at("components", "parameters") {
		if !strings.Contains(text, "'#/components/parameters/"+name+"'") {
			t.Errorf("nothing refers to parameter %s", name)
		}
	}
}

// call is one request of TestCalls, by its route, with the values of the path's parameters.
type call struct {
	route  string // METHOD path
	params []string
	query  string
	body   string
	status int
	want   string // in the answer
}

// pathOf fills parameters in.
func (c *call) pathOf() string {
	_, path, _ := strings.Cut(c.route, " ")
	for _, p := range c.params {
		open, end := strings.IndexByte(path, '{'), strings.IndexByte(path, '}')
		path = path[:open] + url.PathEscape(p) + path[end+1:]
	}
	if c.query != "" {
		path += "?" + c.query
	}
	return path
}

const slotPID = "a:7000/taskmanager/slot-1"

// triggerOf is a trigger id that tests choose.
func triggerOf(i int) string { return strings.Repeat("0", hexDigits-2) + strconv.Itoa(10+i) }

// requirements are bounds for the two vertices of the fake's job.
func requirements(a, b, c, d int) string {
	one := func(id string, lower, upper int) string {
		return fmt.Sprintf(`"%s":{"parallelism":{"lowerBound":%d,"upperBound":%d}}`, FlinkVertexID(id), lower, upper)
	}
	return "{" + one("0", a, b) + "," + one("1", c, d) + "}"
}

// calls has each route at least once with success.
func calls() []call {
	const j = "auction-1"
	base64Key := "AAAAAAAAAAAAAAAAAAAAAA=="
	return []call{
		{"GET /config", nil, "", "", 200, `"web-submit":false`},
		{"GET /overview", nil, "", "", 200, `"slots-available":3`},
		{"GET /jobmanager/config", nil, "", "", 200, `{"key":"rest.port","value":"8081"}`},
		{"GET /jobmanager/metrics", nil, "get=taskSlotsTotal", "", 200, `[{"id":"taskSlotsTotal","value":"8"}]`},
		{"GET /jobmanager/logs", nil, "", "", 200, `"name":"node.log"`},
		{"GET /jobmanager/logs/{file}", []string{"node.log"}, "", "", 200, "WARN  restarts <1>\n"},
		{"GET /jobmanager/logs/{file}", []string{"../etc/passwd"}, "", "", 404, "there is node.log"},
		{"GET /jobmanager/log", nil, "", "", 200, "INFO  started\n"},
		{"GET /taskmanagers", nil, "", "", 200, `"dataPort":7001`},
		{"GET /taskmanagers/{taskmanagerid}", []string{"a"}, "", "", 200, `"freeSlots":1`},
		{"GET /taskmanagers/{taskmanagerid}", []string{"nobody"}, "", "", 404, "no taskmanager"},
		{"GET /taskmanagers/{taskmanagerid}/metrics", []string{"a"}, "get=Status.JVM.Memory.Heap.Used,nothing", "", 200, `[{"id":"Status.JVM.Memory.Heap.Used","value":"20971520"}]`},
		{"GET /taskmanagers/{taskmanagerid}/logs", []string{"a"}, "", "", 200, `"mtime":1700000000001`},
		{"GET /taskmanagers/{taskmanagerid}/logs/{file}", []string{"a", "node.log"}, "", "", 200, "started"},
		{"GET /taskmanagers/{taskmanagerid}/log", []string{"a"}, "", "", 200, "started"},
		{"GET /taskmanagers/{taskmanagerid}/log", []string{"nobody"}, "", "", 404, "no member is named"},
		{"GET /jobs", nil, "", "", 200, `{"id":"` + FlinkJobID(j) + `","status":"RUNNING"},{"id":"` + FlinkJobID("wordcount-1") + `","status":"FINISHED"}`},
		{"GET /jobs/overview", nil, "", "", 200, `"duration":10000,"state":"RUNNING","jobType":"STREAMING","last-modification":1700000002000,"tasks":{"running":3`},
		{"GET /jobs/{jobid}", []string{j}, "", "", 200, `"timestamps":{"CANCELED":0,"CANCELLING":0,"CREATED":1700000000000,`},
		{"GET /jobs/{jobid}", []string{FlinkJobID(j)}, "", "", 200, `"ship_strategy":"HASH"`},
		{"GET /jobs/{jobid}", []string{"no/such"}, "", "", 404, "not known"},
		{"GET /jobs/{jobid}", []string{FlinkJobID("none")}, "", "", 404, "not known"},
		{"GET /jobs/{jobid}", []string{strings.Repeat("x", 1000)}, "", "", 404, "1000 bytes"},
		{"PATCH /jobs/{jobid}", []string{j}, "mode=cancel", "", 202, "{}"},
		{"PATCH /jobs/{jobid}", []string{"wordcount-1"}, "mode=cancel", "", 409, "has ended"},
		{"GET /jobmanager/environment", nil, "", "", 200, `"jvm":{"version":"Weir `},
		{"GET /jobmanager/thread-dump", nil, "", "", 200, `"threadName":"goroutine `},
		{"GET /jobmanager/stdout", nil, "", "", 200, "started"},
		{"GET /jobmanager/profiler", nil, "", "", 200, `{"profilingList":[]}`},
		{"GET /applications/overview", nil, "", "", 200, `"jobs":{"RUNNING":1}`},
		{"GET /applications/{jobid}", []string{j}, "", "", 200, `"timestamps":{"CANCELED":0`},
		{"GET /applications/{jobid}/exceptions", []string{j}, "", "", 200, `"entries":[]`},
		{"POST /applications/{jobid}/cancel", []string{j}, "", "", 202, "{}"},
		{"GET /taskmanagers/metrics", nil, "", "", 200, `{"id":"Status.JVM.CPU.Load"}`},
		{"GET /taskmanagers/metrics", nil, "get=Status.Slots.Free&agg=sum", "", 200, `[{"id":"Status.Slots.Free","sum":`},
		{"GET /taskmanagers/{taskmanagerid}/thread-dump", []string{"a"}, "", "", 200, `"threadName":"goroutine `},
		{"GET /taskmanagers/{taskmanagerid}/stdout", []string{"a"}, "", "", 200, "started"},
		{"GET /taskmanagers/{taskmanagerid}/profiler", []string{"a"}, "", "", 200, `{"profilingList":[]}`},
		{"GET /jobs/metrics", nil, "get=numRestarts&agg=max&jobs=" + FlinkJobID(j), "", 200, `[{"id":"numRestarts","max":1}]`},
		{"GET /jobs/{jobid}/rescales/overview", []string{j}, "", "", 200, `{"completed":1,"failed":1,"ignored":0,"inProgress":1}`},
		{"GET /jobs/{jobid}/rescales/summary", []string{j}, "", "", 200, `"rescalesDurationStatsInMillis":{"min":10,"max":50,"avg":30`},
		{"GET /jobs/{jobid}/rescales/history", []string{j}, "", "", 200, `"durationInMillis":10,"stringifiedException":"too many"`},
		{"GET /jobs/{jobid}/rescales/details/{rescaleuuid}", []string{j, flinkRescaleOf(&Rescale{Number: 1, Started: 100}).ID}, "", "", 200, `"preRescaleSlots":2,"postRescaleSlots":3`},
		{"GET /jobs/{jobid}/rescales/details/{rescaleuuid}", []string{j, "none"}, "", "", 404, "there is no rescale"},
		{"GET /jobs/{jobid}/rescales/config", []string{j}, "", "", 200, `"rescaleHistoryMax":32`},
		{"GET /jobs/{jobid}/resource-requirements", []string{j}, "", "", 200, `{"parallelism":{"lowerBound":1,"upperBound":2}}`},
		{"PUT /jobs/{jobid}/resource-requirements", []string{j}, "", `{"` + FlinkVertexID("0") + `":{"parallelism":{"lowerBound":1,"upperBound":3}}}`, 400, "is missing: the bounds of all are needed"},
		{"PUT /jobs/{jobid}/resource-requirements", []string{j}, "", requirements(1, 3, 1, 4), 200, `{}`},
		{"PUT /jobs/{jobid}/resource-requirements", []string{j}, "", requirements(-1, -1, 3, 4), 200, `{}`},
		{"PUT /jobs/{jobid}/resource-requirements", []string{j}, "", requirements(1, 2, 4, 3), 400, "bounds from 4 to 3"},
		{"GET /jobs/{jobid}/checkpoints/details/{checkpointid}/subtasks/{vertexid}", []string{j, "7", "1"}, "", "", 200, `"subtasks":[`},
		{"GET /jobs/{jobid}/checkpoints/details/{checkpointid}/subtasks/{vertexid}", []string{j, "9", "1"}, "", "", 404, "has no statistics"},
		{"GET /jobs/{jobid}/vertices/{vertexid}/subtasks/metrics", []string{j, "1"}, "get=numRecordsIn&agg=min,max&subtasks=0-1", "", 200, `"max":200`},
		{"GET /jobs/{jobid}/vertices/{vertexid}/subtasks/metrics", []string{j, "1"}, "agg=most", "", 400, "min, max, avg"},
		{"GET /jobs/{jobid}/vertices/{vertexid}/subtasks/metrics", []string{j, "1"}, "subtasks=x", "", 400, "0,3-5"},
		{"GET /jobs/{jobid}/vertices/{vertexid}/subtasks/accumulators", []string{j, "1"}, "", "", 200, `"user-accumulators":[]`},
		{"GET /jobs/{jobid}/vertices/{vertexid}/accumulators", []string{j, "1"}, "", "", 200, `"user-accumulators":[]`},
		{"GET /jobs/{jobid}/vertices/{vertexid}/flamegraph", []string{j, "1"}, "type=FULL", "", 200, `"data":{"name":"root"`},
		{"PATCH /jobs/{jobid}", []string{j}, "mode=stop", "", 400, "/jobs/auction-1/stop"},
		{"PATCH /jobs/{jobid}", []string{j}, "mode=kill", "", 400, "must be cancel"},
		{"GET /jobs/{jobid}/status", []string{j}, "", "", 200, `{"status":"RUNNING"}`},
		{"GET /jobs/{jobid}/execution-result", []string{j}, "", "", 200, `{"status":{"id":"IN_PROGRESS"}}`},
		{"GET /jobs/{jobid}/execution-result", []string{"wordcount-1"}, "", "", 200, `"application-status":"SUCCEEDED","accumulator-results":{},"net-runtime":5000`},
		{"GET /jobs/{jobid}/accumulators", []string{j}, "", "", 200, `"job-accumulators":[]`},
		{"GET /jobs/{jobid}/accumulators", []string{"none"}, "", "", 404, "not known"},
		{"GET /jobs/{jobid}/config", []string{j}, "", "", 200, `"user-config":{"bids":"5"}`},
		{"GET /jobs/{jobid}/plan", []string{j}, "", "", 200, `"exchange":"pipelined_bounded"`},
		{"GET /jobs/{jobid}/exceptions", []string{j}, "", "", 200, `"stacktrace":"panic: index out of range\nmain.go:12"`},
		{"GET /jobs/{jobid}/exceptions", []string{j}, "maxExceptions=1", "", 200, `"truncated":true`},
		{"GET /jobs/{jobid}/exceptions", []string{"wordcount-1"}, "", "", 200, `"exceptionHistory":{"entries":[],"truncated":false}`},
		{"GET /jobs/{jobid}/exceptions", []string{j}, "maxExceptions=x", "", 400, "must be a number from 1 to 1000"},
		{"GET /jobs/{jobid}/metrics", []string{j}, "get=numRestarts,uptime", "", 200, `[{"id":"numRestarts","value":"1"},{"id":"uptime","value":"8000"}]`},
		{"GET /jobs/{jobid}/metrics", []string{j}, "", "", 200, `[{"id":"numRestarts"},`},
		{"GET /jobs/{jobid}/checkpoints", []string{j}, "", "", 200, `"state_size":{"min":1000,"max":3000,"avg":2000,"p50":1000,"p90":3000,`},
		{"GET /jobs/{jobid}/checkpoints", []string{"wordcount-1"}, "", "", 200, `"latest":{"completed":null,"savepoint":null,"failed":null,"restored":null},"history":[{`},
		{"GET /jobs/{jobid}/checkpoints/details/{checkpointid}", []string{"wordcount-1", "5"}, "", "", 200, `"checkpoint_type":"SYNC_SAVEPOINT"`},
		{"GET /jobs/{jobid}/checkpoints/details/{checkpointid}", []string{"wordcount-1", "4"}, "", "", 200, `"checkpoint_type":"CHECKPOINT"`},
		{"GET /jobs/{jobid}/checkpoints/config", []string{j}, "", "", 200, `"mode":"exactly_once","interval":1000`},
		{"GET /jobs/{jobid}/checkpoints/config", []string{"wordcount-1"}, "", "", 200, `"interval":9223372036854775807`},
		{"GET /jobs/{jobid}/checkpoints/details/{checkpointid}", []string{j, "7"}, "", "", 200, `"` + FlinkVertexID("1") + `":{"id":7,"status":"COMPLETED"`},
		{"GET /jobs/{jobid}/checkpoints/details/{checkpointid}", []string{j, "8"}, "", "", 200, `"failure_message":"the store is full"`},
		{"GET /jobs/{jobid}/checkpoints/details/{checkpointid}", []string{j, "9"}, "", "", 200, `"checkpoint_type":"SAVEPOINT"`},
		{"GET /jobs/{jobid}/checkpoints/details/{checkpointid}", []string{j, "10"}, "", "", 200, `"className":"in_progress"`},
		{"GET /jobs/{jobid}/checkpoints/details/{checkpointid}", []string{j, "99"}, "", "", 404, "not among"},
		{"GET /jobs/{jobid}/checkpoints/details/{checkpointid}", []string{j, "-1"}, "", "", 400, "must be a number"},
		{"POST /jobs/{jobid}/checkpoints", []string{j}, "", `{"checkpointType":"FULL","triggerId":"` + triggerOf(70) + `"}`, 202, triggerOf(70)},
		{"POST /jobs/{jobid}/checkpoints", []string{j}, "", `{"checkpointType":"INCREMENTAL"}`, 400, "FULL only"},
		{"GET /jobs/{jobid}/checkpoints/{triggerid}", []string{j, triggerOf(70)}, "", "", 200, `{"status":{"id":"COMPLETED"},"operation":{"checkpointId":7}}`},
		{"POST /jobs/{jobid}/savepoints", []string{j}, "", `{"target-directory":"file:///s","triggerId":"` + triggerOf(1) + `"}`, 202, triggerOf(1)},
		{"POST /jobs/{jobid}/savepoints", []string{j}, "", ``, 202, `"request-id"`},
		{"POST /jobs/{jobid}/savepoints", []string{j}, "", `{"formatType":"NATIVE"}`, 400, "CANONICAL"},
		{"POST /jobs/{jobid}/savepoints", []string{"wordcount-1"}, "", `{}`, 409, "is STOPPED"},
		{"GET /jobs/{jobid}/savepoints/{triggerid}", []string{j, triggerOf(1)}, "", "", 200, `{"status":{"id":"COMPLETED"},"operation":{"location":"file:///savepoints/1"}}`},
		{"GET /jobs/{jobid}/savepoints/{triggerid}", []string{j, triggerOf(80)}, "", "", 404, "not over a change of the leader"},
		{"POST /jobs/{jobid}/stop", []string{FlinkJobID(j)}, "", `{"drain":true,"triggerId":"` + triggerOf(2) + `"}`, 202, triggerOf(2)},
		{"POST /jobs/{jobid}/stop", []string{j}, "", `{"triggerId":"x"}`, 400, "32 lower-case hex digits"},
		{"POST /jobs/{jobid}/stop", []string{j}, "", `{"triggerId":"` + triggerOf(1) + `"}`, 409, "use another id"},
		{"POST /jobs/{jobid}/stop", []string{j}, "", `{"drain":"yes"}`, 400, "not the JSON"},
		{"GET /jobs/{jobid}/savepoints/{triggerid}", []string{j, triggerOf(2)}, "", "", 200, `stop-1`},
		{"PATCH /jobs/{jobid}/rescaling", []string{j}, "parallelism=4", "", 200, `"request-id"`},
		{"POST /jobs/{jobid}/rescaling", []string{j}, "parallelism=3", "", 200, `"request-id"`},
		{"PATCH /jobs/{jobid}/rescaling", []string{j}, "", "", 400, "must be a number"},
		{"PATCH /jobs/{jobid}/rescaling", []string{j}, "parallelism=99999", "", 400, "must be from 1 to 32768"},
		{"POST /weir/v1/jobs/{jobid}/rescale", []string{j}, "", `{"parallelism":2,"trigger-id":"` + triggerOf(3) + `"}`, 202, triggerOf(3)},
		{"POST /weir/v1/jobs/{jobid}/rescale", []string{j}, "", `{"operators":{"bids":2}}`, 202, "request-id"},
		{"POST /weir/v1/jobs/{jobid}/rescale", []string{j}, "", `{"operators":{"bids":0}}`, 400, "it must be from 1"},
		{"GET /weir/v1/jobs/{jobid}/autoscaler", []string{j}, "", "", 200, `"from":1,"to":4`},
		{"GET /weir/v1/slots", nil, "", "", 200, `"missing":2`},
		{"POST /weir/v1/jobs/{jobid}/rescale", []string{j}, "", `{"paralelism":2}`, 400, "unknown field"},
		{"GET /jobs/{jobid}/rescaling/{triggerid}", []string{j, triggerOf(3)}, "", "", 200, `{"status":{"id":"COMPLETED"},"operation":{}}`},
		{"GET /weir/v1/jobs/{jobid}/triggers/{triggerid}", []string{j, triggerOf(3)}, "", "", 200, `{"kind":"rescale","done":true}`},
		{"GET /jobs/{jobid}/vertices/{vertexid}", []string{j, "1"}, "", "", 200, `"read-records":200`},
		{"GET /jobs/{jobid}/vertices/{vertexid}", []string{j, FlinkVertexID("1")}, "", "", 200, `"name":"window -> sink"`},
		{"GET /jobs/{jobid}/vertices/{vertexid}", []string{j, "7"}, "", "", 404, "no vertex"},
		{"GET /jobs/{jobid}/vertices/{vertexid}/subtasks/{subtaskindex}", []string{j, "1", "1"}, "", "", 200, `"subtask":1,"status":"RUNNING","attempt":2`},
		{"GET /jobs/{jobid}/vertices/{vertexid}/subtasks/{subtaskindex}", []string{j, "1", "2"}, "", "", 404, "its parallelism is 2"},
		{"GET /jobs/{jobid}/vertices/{vertexid}/subtasks/{subtaskindex}", []string{j, "1", "x"}, "", "", 400, "must be a number"},
		{"GET /jobs/{jobid}/vertices/{vertexid}/subtasks/{subtaskindex}/metrics", []string{j, "1", "0"}, "get=busyTimeMsPerSecond", "", 200, `"value":"250"`},
		{"GET /jobs/{jobid}/vertices/{vertexid}/subtasktimes", []string{j, "1"}, "", "", 200, `"duration":9000`},
		{"GET /jobs/{jobid}/vertices/{vertexid}/taskmanagers", []string{j, "1"}, "", "", 200, `"write-records":20,`},
		{"GET /jobs/{jobid}/vertices/{vertexid}/watermarks", []string{j, "1"}, "", "", 200, `[{"id":"0.currentInputWatermark","value":"-9223372036854775808"}`},
		{"GET /jobs/{jobid}/vertices/{vertexid}/backpressure", []string{j, "1"}, "", "", 200, `"backpressure-level":"low"`},
		{"GET /jobs/{jobid}/vertices/{vertexid}/metrics", []string{j, "1"}, "get=1.numRecordsIn", "", 200, `[{"id":"1.numRecordsIn","value":"200"}]`},
		{"GET /weir/v1/diagnosis", nil, "", "", 200, `"cause":"restart_loop"`},
		{"GET /weir/v1/watch", nil, "", "", 200, `"name":"auction"`},
		{"GET /weir/v1/history", nil, "span=60&points=2", "", 200, `"in":[1,-1]`},
		{"GET /weir/v1/history", nil, "span=1", "", 400, "must be a number from 60"},
		{"GET /weir/v1/history", nil, "to=x", "", 400, "milliseconds since 1970"},
		{"GET /weir/v1/logs", nil, "level=warn&text=RESTARTS", "", 200, `"text":"restarts <1>"`},
		{"GET /weir/v1/logs", nil, "text=nowhere", "", 200, `"lines":[]`},
		{"GET /weir/v1/logs", nil, "level=loud", "", 400, "one of DEBUG, INFO"},
		{"GET /weir/v1/jobs/{jobid}/diagnosis", []string{j}, "", "", 200, `"answer":{"kind":`},
		{"GET /weir/v1/jobs/{jobid}/history", []string{j}, "", "", 200, `"series":[{"id":"0"`},
		{"GET /weir/v1/jobs/{jobid}/history/events", []string{j}, "", "", 200, `"number":1,`},
		{"GET /weir/v1/members/{member}/profile", []string{"a"}, "seconds=1", "", 200, `"name":"all"`},
		{"GET /weir/v1/jobs/{jobid}/traces", []string{j}, "request=" + triggerOf(60) + "&key=x", "", 200, `"found":"0123456789abcdef0123456789abcdef"`},
		{"GET /weir/v1/jobs/{jobid}/traces", []string{j}, "request=x", "", 400, "hex digits"},
		{"GET /metrics", nil, "", "", 200, "flink_jobmanager_taskSlotsTotal 8"},
		{"GET /jolokia", nil, "p=/version", "", 200, `"path":"/version"`},
		{"POST /jolokia", nil, "", `{"type":"version"}`, 200, `"bytes":18`},
		{"GET /weir/v1/openapi.yaml", nil, "", "", 200, "openapi: 3.0.3"},
		{"GET /weir/v1/health", nil, "", "", 200, `"leading":true`},
		{"GET /weir/v1/ready", nil, "", "", 200, `"status":"ok"`},
		{"GET /weir/v1/overview", nil, "", "", 200, `"slots-free":3`},
		{"GET /weir/v1/programs", nil, "", "", 200, `"name":"bids"`},
		{"GET /weir/v1/programs/{program}/graph", []string{"auction"}, "param=bids=5&parallelism=2", "", 200, `"params":{"bids":"5"}`},
		{"GET /weir/v1/programs/{program}/graph", []string{"unknown"}, "", "", 400, "no job"},
		{"GET /weir/v1/programs/{program}/graph", []string{"auction"}, "param=bids", "", 400, "write it as name=value"},
		{"GET /weir/v1/programs/{program}/graph", []string{"auction"}, "parallelism=x", "", 400, "must be a number"},
		{"POST /weir/v1/programs/{program}/graph", []string{"auction"}, "", `{"params":{"bids":"5"},"parallelism":2}`, 200, `"fingerprint":`},
		{"POST /weir/v1/programs/{program}/graph", []string{"auction"}, "", `{"parallelism":-1}`, 400, "must be a number"},
		{"GET /jars", nil, "", "", 200, `"entry":[{"name":"orders","description":null}]`},
		{"GET /jars/{jarid}/plan", []string{"ab_orders"}, "entry-class=auction", "", 200, `"type":"STREAMING"`},
		{"POST /jars/{jarid}/plan", []string{"ab_orders"}, "", `{"entryClass":"auction","programArgs":"--bids 5"}`, 200, `"type":"STREAMING"`},
		{"POST /jars/{jarid}/run", []string{"ab_orders"}, "", `{"entryClass":"auction","programArgs":"--bids 5 --rate=7","parallelism":2}`, 200, `"jobid":"`},
		{"POST /jars/{jarid}/run", []string{"ab_orders"}, "", `{"programArgsList":["bids"]}`, 400, "write it as --name value"},
		{"DELETE /jars/{jarid}", []string{"ab_orders"}, "", "", 200, "{}"},
		{"POST /jars/upload", nil, "", "no form", 400, "curl -F jarfile=@./orders"},
		{"GET /weir/v1/jobs/{jobid}/pipeline", []string{j}, "", "", 200, `"phase":"following"`},
		{"POST /weir/v1/jobs/{jobid}/pipeline/tables/{source}/reload", []string{j, "public.orders"}, "", "", 202, "request-id"},
		{"POST /weir/v1/jobs/{jobid}/pipeline/verify", []string{j}, "", "", 200, `"key":"id = 1"`},
		{"POST /weir/v1/jobs/{jobid}/pipeline/verify", []string{j}, "", `{"tables":["a"]}`, 200, `away","status":503}`},
		{"POST /weir/v1/pipeline/check", nil, "", `{"program":"cdc-pipeline"}`, 200, `"problems":["no table"]`},
		{"POST /weir/v1/prepare", nil, "", `{"kind":"built-in","submission":{"program":"auction"}}`, 200, `"program":"auction"`},
		{"POST /weir/v1/checkpoints/newest", nil, "", `{"directories":["/old/job"]}`, 200, `"location":"/old/job/chk-7"`},
		{"POST /weir/v1/graph", nil, "", `{"program":"auction","params":{"bids":"5"}}`, 200, `"fingerprint":`},
		{"POST /weir/v1/changes", nil, "", `{"key":"` + fakeChange.ID + `","job":"a","next":{"executable":"ab"}}`, 202, `"phase":"stopping"`},
		{"POST /weir/v1/changes", nil, "", `{"key":"` + fakeChange.ID + `","job":"a"}`, 400, "its next version"},
		{"GET /weir/v1/changes", nil, "", "", 200, `"kind":"upgrade"`},
		{"GET /weir/v1/changes/{change}", []string{fakeChange.ID}, "after=1", "", 200, `"step":1`},
		{"DELETE /weir/v1/jobs/{jobid}/change", []string{j}, "", "", 202, `"subject":"orders"`},
		{"GET /weir/v1/executables", nil, "", "", 200, `"name":"orders"`},
		{"GET /weir/v1/executables/{digest}", []string{"ab"}, "", "", 200, `"digest":"ab","complete":true`},
		{"POST /weir/v1/executables/{digest}", []string{"ab"}, "", `{"name":"orders"}`, 201, `"jobs":[{"name":"orders"`},
		{"POST /weir/v1/executables/{digest}", []string{"ab"}, "", `{"name":"` + strings.Repeat("x", 1000) + `"}`, 400, "1000 bytes"},
		{"DELETE /weir/v1/executables/{digest}", []string{"ab"}, "", "", 200, "{}"},
		{"PUT /weir/v1/executables/{digest}/pieces/{piece}", []string{"ab", "0"}, "", "bytes", 200, "{}"},
		{"PUT /weir/v1/executables/{digest}/pieces/{piece}", []string{"ab", "x"}, "", "bytes", 400, "must be a number"},
		{"GET /weir/v1/settings", nil, "", "", 200, `"origin":"file"`},
		{"GET /weir/v1/taskmanagers", nil, "", "", 200, `"id":"a"`},
		{"GET /weir/v1/jobs", nil, "", "", 200, `"id":"auction-1","name":"auction","flink-id":"` + FlinkJobID(j)},
		{"POST /weir/v1/jobs", nil, "", `{"program":"auction","params":{"bids":"7"},"parallelism":3,"detached":true}`, 201, `"id":"auction-2"`},
		{"POST /weir/v1/jobs", nil, "", `{"program":"auction","key":"` + triggerOf(4) + `"}`, 201, `"id":"auction-2"`},
		{"POST /weir/v1/jobs", nil, "", `{"program":"auction","key":"mine"}`, 400, "32 lower-case hex digits"},
		{"POST /weir/v1/jobs", nil, "", `{}`, 400, "program is missing"},
		{"POST /weir/v1/jobs", nil, "", `{"program":"unknown"}`, 400, "it has auction, wordcount"},
		{"POST /weir/v1/jobs", nil, "", `{"program":"auction","parallelism":-1}`, 400, "must be from 1"},
		{"POST /weir/v1/jobs", nil, "", `{"program":"auction"} {}`, 400, "more data after"},
		{"POST /weir/v1/jobs", nil, "", `{"program":"auction","allow-non-restored-state":true}`, 400, "without from-savepoint"},
		{"GET /weir/v1/jobs/{jobid}", []string{j}, "", "", 200, `"state":"RUNNING"`},
		{"POST /weir/v1/jobs/{jobid}/cancel", []string{j}, "", "", 202, "{}"},
		{"GET /weir/v1/jobs/{jobid}/checkpoints", []string{j}, "", "", 200, `"location":"file:///c/7"`},
		{"GET /weir/v1/jobs/{jobid}/state", []string{j}, "", "", 200, `"state":"accumulators"`},
		{"GET /weir/v1/jobs/{jobid}/state", []string{j}, "operator=sum&state=accumulators&key=5&limit=1", "", 200, `"entries":[{"key":5}]`},
		{"GET /weir/v1/jobs/{jobid}/state", []string{j}, "key=5", "", 400, "needs an operator"},
		{"POST /weir/v1/jobs/{jobid}/coordinator", []string{j}, "", `{"data":"Ag=="}`, 200, `"data":"Ag=="`},
		{"GET /weir/v1/jobs/{jobid}/logs", []string{j}, "limit=5", "", 200, `"text":"restarts <1>"`},
		{"GET /weir/v1/jobs/{jobid}/logs", []string{j}, "local=maybe", "", 400, "must be true or false"},
		{"GET /weir/v1/jobs/{jobid}/events", []string{j}, "", "", 200, "id: 2\nevent: job\ndata: {\"number\":2,"},
		{"GET /weir/v1/jobs/{jobid}/events", []string{j}, "after=-1", "", 400, "number of an event"},
		{"GET /weir/v1/jobs/{jobid}/events", []string{"none"}, "", "", 404, "not known"},
		{"GET /weir/v1/members", nil, "", "", 200, `"node-id":"n-a"`},
		{"GET /weir/v1/members", nil, "", "", 200, `"survives":0`},
		{"DELETE /weir/v1/members/{member}", []string{"n-b"}, "", "", 200, "{}"},
		{"POST /weir/v1/members/{member}/leave", []string{"a"}, "", "", 200, "{}"},
		{"POST /weir/v1/members/{member}/leave", []string{"z"}, "", "", 404, "no member is named"},
		{"POST /weir/v1/backup", nil, "", "", 200, `"weir-backup":1`},
		{"POST /weir/v1/backup", nil, "keep=perhaps", "", 400, "true or false"},
		{"DELETE /weir/v1/backup", nil, "before=3", "", 200, "{}"},
		{"DELETE /weir/v1/backup", nil, "", "", 400, "the field taken"},
		{"GET /weir/v1/members/{member}/logs", []string{"a"}, "limit=1", "", 200, `"member":"a","job":"auction-1"`},
		{"GET /weir/v1/members/{member}/logs", []string{"a"}, "limit=0", "", 400, "must be a number from 1"},
		{"GET /weir/v1/members/{member}/logs", []string{"z"}, "", "", 404, "no member is named"},
		{"GET /weir/v1/keys", nil, "", "", 200, `"digest":"0123456789abcdef"`},
		{"POST /weir/v1/keys", nil, "", `{"operation":"install","key":"` + base64Key + `"}`, 200, `"errors":{"c":"no answer"}`},
		{"POST /weir/v1/keys", nil, "", `{"operation":"use","key":"0123456789abcdef"}`, 200, `"primary":2`},
		{"POST /weir/v1/keys", nil, "", `{"operation":"install","key":"c2VjcmV0"}`, 400, "16, 24 or 32 bytes"},
		{"POST /weir/v1/sql", nil, "", `{"script":" "}`, 400, "the script is empty"},
		{"POST /weir/v1/sql", nil, "", `{"script":"SELECT 1"}`, 200, `{"note":"SELECT 1"}`},
		{"GET /weir/v1/overrides", nil, "job=" + j, "", 200, `"values":{"weir.log.level":"debug"}`},
		{"POST /weir/v1/overrides", nil, "", `{"values":{"weir.trace.every":"5"}}`, 200, `"values":{"weir.trace.every":"5"}`},
		{"POST /weir/v1/overrides", nil, "", `{"values":{}}`, 400, "values is empty"},
		{"GET /weir/v1/owners", nil, "", "", 200, `"group:billing"`},
		{"POST /weir/v1/owners", nil, "", `{"object":"c.d.t","to":"ann"}`, 200, `"owner":"ann"`},
		{"POST /weir/v1/owners", nil, "", `{"to":"ann"}`, 400, "either a job or an object"},
		{"GET /weir/v1/catalog", nil, "", "", 200, `"CREATE TABLE t (a INT)"`},
		{"POST /weir/v1/catalog", nil, "", `{"key":"v","old":"","text":"CREATE VIEW v"}`, 200, `"CREATE TABLE t (a INT)"`},
		{"POST /weir/v1/catalog", nil, "", `{"key":"","old":"","text":""}`, 400, "the key is missing"},
		{"GET /weir/v1/tables/{table}", []string{"c.d.t"}, "", "", 200, `{"end":true}`},
		{"POST /weir/v1/checkpoints/verify", nil, "target=j", "", 200, `"file":"j/chk-7/0-0-1.state"`},
		{"POST /weir/v1/checkpoints/verify", nil, "target=broken", "", 200, `away","status":503}`},
		{"POST /weir/v1/checkpoints/verify", nil, "", "", 400, "target is missing"},
		{"POST /weir/v1/tables/{table}", []string{"c.d.t"}, "", `{"keys":["AQ=="]}`, 200, `{"end":true}`},
		{"GET /weir/v1/tables/{table}", []string{"broken"}, "", "", 200, `replaced","status":503}`},
		{"GET /weir/v1/tables/{table}", []string{"c.d.t"}, "key=*", "", 400, "base64url"},
		{"DELETE /weir/v1/jobs/{jobid}/tables/{table}", []string{j, "c.d.t"}, "", "", 200, "{}"},
		{"GET /weir/v1/checkpoints", nil, "", "", 200, `"location":"old-1/chk-7"`},
		{"DELETE /weir/v1/checkpoints/{job}", []string{"old-1"}, "", "", 200, "{}"},
		{"DELETE /weir/v1/savepoints", nil, "path=savepoints%2F1", "", 200, "{}"},
		{"DELETE /weir/v1/savepoints", nil, "", "", 400, "give that of a savepoint"},
		{"POST /savepoint-disposal", nil, "", `{"savepoint-path":"savepoints/1","triggerId":"` + triggerOf(85) + `"}`, 202, triggerOf(85)},
		{"POST /savepoint-disposal", nil, "", `{}`, 400, "give that of a savepoint"},
		{"GET /savepoint-disposal/{triggerid}", []string{triggerOf(85)}, "", "", 200, `{"status":{"id":"COMPLETED"},"operation":{}}`},
		{"POST /weir/v1/keys", nil, "", `{"operation":"eat","key":"c2VjcmV0"}`, 400, "install, use or remove"},
		{"GET /weir/v1/actors", nil, "", "", 200, slotPID},
		{"GET /weir/v1/actors", nil, "kind=subtask", "", 200, `{"actors":[]}`},
		{"GET /weir/v1/actors/{pid}", []string{slotPID}, "", "", 200, `"from":"source (1/1)"`},
		{"GET /weir/v1/actors/{pid}", []string{"a:7000/none"}, "", "", 404, "lives here"},
		{"GET /weir/v1/actors/{pid}", []string{"b:7000/none"}, "", "", 404, "no live member"},
		{"GET /weir/v1/actors/{pid}", []string{"none"}, "", "", 400, "is not a PID"},
		{"POST /weir/v1/actors/{pid}/kill", []string{slotPID}, "", `{"mode":"hang","for":"5s"}`, 202, "{}"},
		{"POST /weir/v1/actors/{pid}/kill", []string{slotPID}, "", `{"mode":"hang"}`, 400, "a time such as 5s"},
		{"POST /weir/v1/actors/{pid}/kill", []string{slotPID}, "", `{"mode":"hang","for":"5h"}`, 400, "at most 10m0s"},
		{"POST /weir/v1/actors/{pid}/kill", []string{slotPID}, "", `{"mode":"panic","for":"5s"}`, 400, "only for mode hang"},
		{"POST /weir/v1/actors/{pid}/kill", []string{slotPID}, "", `{"mode":"poison"}`, 400, "panic, stop or hang"},
	}
}

// TestCalls sends each call, under / and /v1 where it is Flink's, and checks bodies and answers by openapi.yaml.
func TestCalls(t *testing.T) {
	d := loadDocument(t)
	s := serve(t, newFake("a"))
	done := map[string]bool{}
	for _, c := range calls() {
		method, route, _ := strings.Cut(c.route, " ")
		op := d.operation(method, route)
		if op == nil {
			t.Errorf("%s is not described", c.route)
			continue
		}
		checkBody(t, d, op, &c)
		paths := []string{c.pathOf()}
		if !strings.HasPrefix(route, "/weir/") && route != "/metrics" && route != jolokiaPath {
			paths = append(paths, "/v1"+c.pathOf())
		}
		for _, path := range paths {
			code, body, header := s.do(t, method, path, c.body)
			if code != c.status || !strings.Contains(body, c.want) {
				t.Errorf("%s %s %s: got %d %s, want %d and %s", method, path, c.body, code, body, c.status, c.want)
			}
			checkAnswer(t, d, op, c.route, code, body, header)
		}
		if c.status < 300 {
			done[c.route] = true
		}
		s.work.Wait() // what was triggered has ended for the next call
	}
	for _, r := range routes {
		if !done[r.method+" "+r.path] && r.path != "/jars/upload" { // TestFlinkUpload does that
			t.Errorf("no call of %s %s succeeds", r.method, r.path)
		}
	}
	if text := s.log.String(); text != "" {
		t.Errorf("logged: %s", text)
	}
}

// checkBody checks that what the test sends is what is described, where it is to be accepted.
func checkBody(t *testing.T, d *document, op object, c *call) {
	t.Helper()
	if c.body == "" || c.status >= 300 {
		return
	}
	content, isJSON := op["requestBody"].(object)["content"].(object)["application/json"].(object)
	if !isJSON {
		return // a file
	}
	if err := d.checkJSON(content["schema"].(object), c.body, c.route+" body"); err != nil {
		t.Error(err)
	}
}

// checkAnswer checks status, kind and body of an answer.
func checkAnswer(t testing.TB, d *document, op object, route string, code int, body string, header http.Header) {
	t.Helper()
	responses := op["responses"].(object)
	said, ok := responses[strconv.Itoa(code)].(object)
	if !ok {
		if code < 300 {
			t.Errorf("%s: status %d is not described", route, code)
			return
		}
		said = responses["default"].(object)
	}
	said, err := d.resolve(said)
	if err != nil {
		t.Fatal(err)
	}
	kind, _, _ := strings.Cut(header.Get("Content-Type"), ";")
	content, ok := said["content"].(object)[kind].(object)
	if !ok {
		t.Errorf("%s: %d with %q is not described", route, code, kind)
		return
	}
	if kind != "application/json" {
		return
	}
	if err := d.checkJSON(content["schema"].(object), body, route); err != nil {
		t.Error(err)
	}
}

func (*fakeCluster) Jolokia(_ context.Context, query url.Values, body []byte) (any, error) {
	return object{"path": query.Get("p"), "bytes": len(body)}, nil
}
