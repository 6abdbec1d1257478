package spec

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/weirstream/weir/web"
)

const standard = `{image: weir, flinkConfiguration: {state.checkpoints.dir: "s3://b/c"}, job: {entryClass: ledger}}`

// plan reads the standard spec, with some fields replaced or, in job, added.
func plan(t *testing.T, fields string) (*Plan, error) {
	t.Helper()
	var s Spec
	for _, text := range []string{standard, "{" + fields + "}"} {
		if err := yaml.Unmarshal([]byte(text), &s); err != nil {
			t.Fatal(err)
		}
	}
	return New("orders", s)
}

func valid(t *testing.T, fields string) *Plan {
	t.Helper()
	p, err := plan(t, fields)
	if err != nil {
		t.Fatalf("%s: %v", fields, err)
	}
	return p
}

func TestRefusals(t *testing.T) {
	for fields, want := range map[string]string{
		`image: ""`:                      "spec.image is missing",
		`job: {entryClass: ""}`:          "needs sql, jarURI or entryClass",
		`job: {sql: x}`:                  "cannot be combined",
		`job: {jarURI: "s3://b/job"}`:    "init container",
		`job: {jarURI: "local://a/job"}`: "local:///path",
		`job: {args: ["10"]}`:            "args[0]",
		`job: {args: [a=1, --a, "2"]}`:   "a is given twice",
		`job: {args: ["--a 1 --b 2"]}`:   "two items",

		`job: {parallelism: 3}, taskManager: {maxReplicas: 2}`:                 "needs 3 TaskManagers",
		`job: {upgradeMode: savepoint}, flinkConfiguration: {}`:                "need a checkpoint directory",
		`job: {blueGreen: {maxWatermarkLag: soon}}`:                            `cannot parse "soon"`,
		`flinkConfiguration: {state.checkpoints.dir: "file:///data"}`:          "not on a volume that all pods share",
		`flinkConfiguration: {a.b: 1, a: {b: 2}}`:                              "a.b is set twice",
		`flinkConfiguration: {security.ssl.enabled: true}`:                     "the cluster secret",
		`flinkConfiguration: {weir.operator.surge.timout: 1 s}`:                "unknown setting",
		`flinkConfiguration: {kubernetes.operator.job.restart.failed: always}`: "true or false",
		`podTemplate: {spec: {nodeSelektor: {}}}`:                              `unknown field "nodeSelektor"`,
		`taskManager: {podTemplate: {spec: {containers: 3}}}`:                  "spec.taskManager.podTemplate",
		`taskManager: {resource: {memory: lots}}`:                              "spec.taskManager.resource.memory",

		`podTemplate: {spec: {containers: [{image: nameless}]}}, jobManager: {podTemplate: {spec: {containers: [{}]}}}`: "podTemplate",
	} {
		if _, err := plan(t, fields); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", fields, err, want)
		}
	}
}

func TestKindsOfJobs(t *testing.T) {
	for fields, want := range map[string]web.Preparation{
		`entryClass: "", sql: "INSERT"`:                       {Kind: web.SQLJob, Text: "INSERT"},
		`entryClass: "", jarURI: "https://h/a.sql?token=1"`:   {Kind: web.SQLJob, Location: "https://h/a.sql?token=1"},
		`entryClass: "", jarURI: "local:///a.py", args: [-v]`: {Kind: web.PythonJob, Location: "/a.py", Arguments: []string{"-v"}},
		`jarURI: "local:///a.jar", args: [-v]`:                {Kind: web.ExecutableJob, Location: "/a.jar", Arguments: []string{"-v"}},
		`jarURI: "local:///opt/orders"`:                       {Kind: web.ExecutableJob, Location: "/opt/orders"},

		`entryClass: ` + pythonDriver + `, jarURI: "local:///p.jar", args: [-py, /a.py]`: {
			Kind: web.PythonJob, Arguments: []string{"-py", "/a.py"},
		},
	} {
		got := valid(t, "job: {"+fields+"}").Job.Source
		if got.Submission = (web.Submission{}); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v", fields, got)
		}
	}
	got := valid(t, `job: {args: [--a, "-1", --b=x=y, c=, --d, --e]}`).Job.Source.Submission.Params
	if !reflect.DeepEqual(got, map[string]string{"a": "-1", "b": "x=y", "c": "", "d": "true", "e": "true"}) {
		t.Error(got)
	}
}

func TestWhatIsAnUpgrade(t *testing.T) {
	const dir = `state.checkpoints.dir: "s3://b/c"`
	base := valid(t, "")
	// If this changes, upgrading the operator restarts all jobs.
	if got := base.Version + " " + base.Cluster.Version; got != "39e63f43aa69655c af443e2ba0dee11a" {
		t.Errorf("the versions are %s", got)
	}
	for fields, want := range map[string]string{
		`job: {upgradeMode: savepoint, state: suspended, savepointTriggerNonce: 1, initialSavepointPath: /s, blueGreen: {}}`: "none",

		`flinkVersion: v2_0, ingress: {template: /a}, taskManager: {maxReplicas: 9}`:      "none",
		`flinkConfiguration: {state: {checkpoints.dir: "s3://b/c"}}`:                      "none",
		`flinkConfiguration: {kubernetes.operator.job.restart.failed: true, ` + dir + `}`: "none",
		`flinkConfiguration: {table.exec.state.ttl: 1 d, ` + dir + `}`:                    "job",
		`flinkConfiguration: {state.backend.type: rocksdb, ` + dir + `}`:                  "cluster",

		`job: {parallelism: 2}`: "job", `taskManager: {replicas: 2}`: "job", `image: other`: "cluster", `restartNonce: 1`: "cluster",
	} {
		p, got := valid(t, fields), "none"
		if p.Version != base.Version {
			got = map[bool]string{true: "job", false: "cluster"}[p.Cluster.Version == base.Cluster.Version]
		}
		if got != want {
			t.Errorf("%s: the upgrade is %s, want %s", fields, got, want)
		}
	}
	// FLINK-30361: scaling has restarted the TaskManagers.
	for _, fields := range []string{`job: null`, `flinkConfiguration: {scheduler-mode: REACTIVE, ` + dir + `}`} {
		two, three := valid(t, fields+`, taskManager: {replicas: 2}`), valid(t, fields+`, taskManager: {replicas: 3}`)
		if two.Version != three.Version || three.Cluster.MinTaskManagers != 3 {
			t.Errorf("%s: other replicas are an upgrade", fields)
		}
	}
}

// FLINK-37406: lists in the configuration were garbled.
func TestSettingsFile(t *testing.T) {
	file := valid(t, `flinkConfiguration: {metrics.reporters: [a, b], rest.port: 9, big: 12345678901, text: "a: b # \"c\"\n"}`).Cluster.File
	want := `"big": "12345678901"
"kubernetes.cluster-id": "orders"
"metrics.reporters": ["a","b"]
"slot.request.timeout": "366 d"
"text": "a: b # \"c\"\n"
`
	if file != want {
		t.Error(file)
	}
}

func TestTemplatesMergeByName(t *testing.T) {
	c := valid(t, `podTemplate: {spec: {containers: [{name: log, image: l},
    {name: flink-main-container, env: [{name: A, value: all}, {name: B}]}]}},
  taskManager: {resources: {requests: {memory: 2048m, cpu: 500m}},
    podTemplate: {spec: {containers: [{name: flink-main-container, env: [{name: A, value: own}]}]}}}`).Cluster
	tm, jm := c.TaskManager.Spec.Containers, c.JobManager.Spec.Containers
	if len(tm) != 2 || len(tm[0].Env) != 2 || tm[0].Env[0].Value != "own" || jm[0].Env[0].Value != "all" ||
		tm[0].Resources.Limits.Memory().Value() != 2<<30 || tm[0].Resources.Requests.Cpu().MilliValue() != 500 {
		t.Errorf("%+v\n%+v", tm, jm)
	}
}

func TestDurations(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"1500": 1500 * time.Millisecond, "5 min": 5 * time.Minute, "2 Minutes": 2 * time.Minute, "1h30m": 90 * time.Minute, "1 d": 24 * time.Hour,
		"10 ms": 10 * time.Millisecond, "-1 s": -1, "999999999 d": -1, "": -1,
	} {
		if got, err := parseDuration(text); (err != nil) != (want < 0) || err == nil && got != want {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
}

// No spec makes the operator panic, and a valid one has the same version after its way through the status.
func FuzzParse(f *testing.F) {
	f.Add(`{"image": "w", "job": {"entryClass": "a", "args": ["--a", "b"], "blueGreen": {"maxWatermarkLag": "1 min"}}}`)
	f.Add(`{"image": "w", "podTemplate": {"spec": {"containers": [{"name": "a"}]}}, "taskManager": {"resource": {"memory": "1g"},
		"podTemplate": {"spec": {"containers": [{"name": "a", "env": [{"name": "b"}]}]}}}, "flinkConfiguration": {"a": {"b": [1]}}}`)
	f.Fuzz(func(t *testing.T, text string) {
		if p, err := Parse("a", text); err == nil {
			if again, err := Parse("a", p.Text()); err != nil || again.Version != p.Version {
				t.Errorf("%s: %v", p.Text(), err)
			}
		}
	})
}

func TestFieldsWithoutEffectAreNamed(t *testing.T) {
	const onePod = `flinkConfiguration: {}, `
	for fields, want := range map[string]string{
		`job: {jarURI: "local:///a.py"}`:                      "spec.job.entryClass",
		`job: {parallelism: 2}, taskManager: {replicas: 3}`:   "spec.job.parallelism",
		`podTemplate: {spec: {restartPolicy: Never}}`:         "podTemplate.spec.restartPolicy",
		`podTemplate: {metadata: {finalizers: [a/b]}}`:        "podTemplate.metadata.finalizers",
		onePod + `jobManager: {replicas: 3}`:                  "spec.jobManager.replicas",
		onePod + `taskManager: {podTemplate: {metadata: {}}}`: "spec.taskManager.podTemplate",

		onePod + `jobManager: {resource: {cpu: 1}}, taskManager: {resource: {cpu: 2}}`: "spec.jobManager.resources",
	} {
		if notes := strings.Join(valid(t, fields).Notes, "\n"); !strings.Contains(notes, want) {
			t.Errorf("%s: the notes are %q", fields, notes)
		}
	}
	if notes := valid(t, `job: {parallelism: 3}, taskManager: {replicas: 3}`).Notes; len(notes) > 0 {
		t.Error(notes)
	}
	c := valid(t, onePod+`jobManager: {resource: {cpu: 3}}`).Cluster
	if c.JobManager.Spec.Containers[0].Resources.Requests.Cpu().Value() != 3 {
		t.Error("the one pod has lost its resources")
	}
}
