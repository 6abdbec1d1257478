package settings

import (
	"encoding/base64"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/scheduler"
)

var rewrite = flag.Bool("rewrite", false, "write docs/reference/settings.md anew")

// file writes a file of settings.
func file(t *testing.T, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "node.yaml")
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func read(t *testing.T, src Sources) *Settings {
	t.Helper()
	src.Processors = 3
	s, err := Read(src)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// refused reads src, which must be wrong, and checks that the error has all of words.
func refused(t *testing.T, src Sources, words ...string) {
	t.Helper()
	src.Processors = 3
	_, err := Read(src)
	if err == nil {
		t.Errorf("%+v was taken", src)
		return
	}
	for _, w := range words {
		if !strings.Contains(err.Error(), w) {
			t.Errorf("%q is not in the error: %v", w, err)
		}
	}
}

func TestANodeThatIsToldNothing(t *testing.T) {
	s := read(t, Sources{})
	for _, e := range []struct {
		name string
		got  Endpoint
		port string
	}{{"gossip", s.Gossip, "7946"}, {"control", s.Control, "6123"}, {"raft", s.Raft, "6124"}, {"data", s.Data, "6121"}, {"HTTP", s.HTTP, "8081"}} {
		if want := (Endpoint{"127.0.0.1:" + e.port, "127.0.0.1:" + e.port}); e.got != want {
			t.Errorf("%s listens on %v, want %v", e.name, e.got, want)
		}
	}
	if s.Slots != 3 || s.BootstrapExpect != 1 || s.TLS.Internal || s.Roles != cluster.JobManager|cluster.TaskManager {
		t.Errorf("slots %d, expects %d, TLS %v, roles %v", s.Slots, s.BootstrapExpect, s.TLS.Internal, s.Roles)
	}
	abs, _ := filepath.Abs("weir-data/checkpoints")
	if s.CheckpointDir != abs {
		t.Errorf("checkpoints go to %s, want %s", s.CheckpointDir, abs)
	}
	if w := s.Warnings(); len(w) > 0 {
		t.Errorf("it warns: %q", w)
	}
	if !reflect.DeepEqual(s.Restart, scheduler.DefaultRestartConfig()) {
		t.Errorf("restarts: %+v", s.Restart)
	}
}

func TestSourcesInTheirOrder(t *testing.T) {
	name := file(t, `
# a comment
taskmanager:
  numberOfTaskSlots: 4
  data.port: 7000
parallelism.default: 5
execution:
  checkpointing: {interval: 30 s, min-pause: "1 min"}
weir:
  join: [10.0.0.1, "node2.example:7000"]
  host: 10.0.0.9
slot.request.timeout: 1h30m
cluster.evenly-spread-out-slots: TRUE
`)
	s := read(t, Sources{
		Config: name,
		Env:    []string{"HOME=/root", "WEIR_TASKMANAGER_NUMBEROFTASKSLOTS=6", "WEIR_PARALLELISM_DEFAULT=7", "WEIR_CONFIG=nowhere.yaml", "WEIR_BOOTSTRAP_EXPECT=3", "WEIR_TEST_ALL=1", "WEIR_PORT=tcp://10.1.1.1:80"},
		Define: []string{"parallelism.default=8", "parallelism.default=9"},
		Flags:  []Flag{{"--data-dir", "weir.node.data-dir", "/var/lib/weir"}},
	})
	if s.Slots != 6 || s.Parallelism != 9 || s.Data.Bind != "127.0.0.1:7000" || s.DataDir != "/var/lib/weir" || !s.SpreadOut || s.BootstrapExpect != 3 {
		t.Errorf("got %+v", s)
	}
	if s.Checkpointing.Interval != 30_000 || s.Checkpointing.MinPause != 60_000 || s.SlotRequestTimeout != 90*time.Minute {
		t.Errorf("durations: %+v, slots %v", s.Checkpointing, s.SlotRequestTimeout)
	}
	if want := []string{"10.0.0.1:7946", "node2.example:7000"}; !slices.Equal(s.Join, want) {
		t.Errorf("joins %q, want %q", s.Join, want)
	}
	for key, want := range map[string]string{
		"taskmanager.numberOfTaskSlots": "environment variable WEIR_TASKMANAGER_NUMBEROFTASKSLOTS",
		"parallelism.default":           "flag -D parallelism.default",
		"taskmanager.data.port":         name + ":5",
		"weir.node.data-dir":            "flag --data-dir",
		"execution.checkpointing.dir":   "default, from weir.node.data-dir",
		"heartbeat.interval":            "default",
	} {
		if got := s.source(key).String(); got != want {
			t.Errorf("%s comes from %q, want %q", key, got, want)
		}
	}
	fromEnv := read(t, Sources{Env: []string{"WEIR_CONFIG=" + name, "WEIR_BOOTSTRAP_EXPECT=3"}})
	if fromEnv.Slots != 4 {
		t.Errorf("the file of WEIR_CONFIG was not read: %d slots", fromEnv.Slots)
	}
}

func TestWrongValues(t *testing.T) {
	d := func(s ...string) Sources { return Sources{Define: s} }
	for name, c := range map[string]struct {
		src   Sources
		words []string
	}{
		"not a number": {d("taskmanager.numberOfTaskSlots=many"),
			[]string{`taskmanager.numberOfTaskSlots: "many" (flag -D taskmanager.numberOfTaskSlots)`, "an integer from 1 to 4096"}},
		"out of range":   {Sources{Env: []string{"WEIR_REST_PORT=65536"}}, []string{`rest.port: "65536" (environment variable WEIR_REST_PORT)`, "0 to 65535"}},
		"no unit":        {d("slot.request.timeout=10 parsecs"), []string{"slot.request.timeout", "a duration such as 10 s"}},
		"micro":          {d("execution.checkpointing.interval=1500us"), []string{"execution.checkpointing.interval", "from 10 ms"}},
		"too short":      {d("execution.checkpointing.interval=5 ms"), []string{"or 0 to disable periodic checkpoints"}},
		"no boolean":     {d("pipeline.operator-chaining.enabled=yes"), []string{"true or false"}},
		"no choice":      {d("state.backend.type=leveldb"), []string{"one of heap, pebble"}},
		"no roles":       {d("weir.node.roles=worker"), []string{"jobmanager, or taskmanager, or both as jobmanager,taskmanager"}},
		"no list":        {d("weir.join=10.0.0.1:1,,x"), []string{"weir.join", "HOST:PORT[,HOST:PORT…]"}},
		"no host":        {d("weir.host=10.0.0.1:80"), []string{"weir.host", "without a port"}},
		"as a size":      {d("weir.log.memory=1 kb"), []string{"weir.log.memory", "from 64 kb to 1 gb"}},
		"empty":          {Sources{Env: []string{"WEIR_HOST="}}, []string{"weir.host has no value (environment variable WEIR_HOST)"}},
		"too large":      {d("weir.node.data-dir=" + strings.Repeat("x", 5000)), []string{"5000 bytes", "4096"}},
		"restart name":   {d("restart-strategy.type=never"), []string{"restart-strategy.type", "one of none, fixed-delay"}},
		"restart number": {d("restart-strategy.fixed-delay.attempts=-1"), []string{"restart-strategy.fixed-delay.attempts", "0 or more"}},
		"restart sense": {d("restart-strategy.type=exponential-delay", "restart-strategy.exponential-delay.max-backoff=10ms"),
			[]string{"restart-strategy.exponential-delay.max-backoff must be between", `it is "10 ms" (flag -D`}},
		"no equals":  {d("rest.port:80"), []string{"-D rest.port: write it as -D KEY=VALUE"}},
		"twice":      {Sources{Define: []string{"rest.port=1"}, Flags: []Flag{{"--http-port", "rest.port", "2"}}}, []string{"--http-port and -D rest.port contradict"}},
		"kubernetes": {Sources{Env: []string{"WEIR_GOSSIP_PORT=tcp://10.0.0.1:7946"}}, []string{"enableServiceLinks"}},
		"no file":    {Sources{Config: "/nowhere/node.yaml"}, []string{"settings file /nowhere/node.yaml: no such file"}},
		"two":        {d("rest.port=x", "parallelism.default=y"), []string{"rest.port", "parallelism.default"}},
	} {
		t.Run(name, func(t *testing.T) { refused(t, c.src, c.words...) })
	}
}

func TestSettingsThatDoNotFitTogether(t *testing.T) {
	d := func(s ...string) Sources { return Sources{Define: s} }
	for name, c := range map[string]struct {
		src   Sources
		words []string
	}{
		"all interfaces":     {d("weir.bind-host=0.0.0.0"), []string{`weir.bind-host is "0.0.0.0" (flag -D weir.bind-host)`, "set weir.host to"}},
		"all, IPv6":          {d("weir.bind-host=::"), []string{"set weir.host to"}},
		"advertised nowhere": {d("weir.host=0.0.0.0"), []string{"cannot be connected to"}},
		"HTTP everywhere":    {d("rest.bind-address=0.0.0.0", "weir.host=0.0.0.0"), []string{"weir.host"}},
		"port unknown": {d("weir.bind-host=0.0.0.0", "weir.host=10.0.0.1", "weir.gossip.port=0"), []string{"weir.gossip.port is 0",
			"set a fixed port"}},
		"one port twice":    {d("rest.port=6123"), []string{"weir.control.port (default) and rest.port (flag -D rest.port) are both 6123"}},
		"joins nobody":      {d("weir.node.roles=taskmanager"), []string{"set weir.join"}},
		"joins unreachable": {d("weir.join=10.0.0.1"), []string{"weir.bind-host to an address of this machine"}},
		"late heartbeat":    {d("heartbeat.interval=1 s", "heartbeat.timeout=1500 ms"), []string{"at least two intervals"}},
		"half of TLS":       {d("weir.tls.cert.file=a.pem"), []string{"must be set together"}},
		"TLS without files": {d("security.ssl.internal.enabled=true"), []string{"security.ssl.internal.enabled is true (flag",
			"weir.tls.cert.file"}},
		"who, without TLS": {d("security.ssl.rest.authentication-enabled=true"), []string{"client certificates need TLS"}},
		"S3 time-outs":     {d("s3.request-timeout=5 min"), []string{"the retry timeout must be at least the request timeout"}},
	} {
		t.Run(name, func(t *testing.T) { refused(t, c.src, c.words...) })
	}
	_, err := Read(d("weir.bind-host=0.0.0.0"))
	if n := strings.Count(err.Error(), "\n"); n > 0 {
		t.Errorf("one mistake is told %d times: %v", n+1, err)
	}
}

func TestUnknownKeys(t *testing.T) {
	for key, want := range map[string]string{
		"taskmanager.numberOfTaskSlot":      "did you mean taskmanager.numberOfTaskSlots?",
		"taskmanager.numberoftaskslots":     "did you mean taskmanager.numberOfTaskSlots?",
		"numberOfTaskSlots":                 "did you mean taskmanager.numberOfTaskSlots?",
		"execution.checkpointing.intervall": "did you mean execution.checkpointing.interval?",
		"jobmanager.rpc.address":            "set weir.join",
		"s3.secret-key":                     "s3.credentials.file",
		"security.ssl.internal.keystore":    "weir.tls.cert.file",
		"security.ssl.internal.enable":      "did you mean security.ssl.internal.enabled?",
		"weir.gossip":                       "it is only a prefix of weir.gossip.port, ",
		"something.else.entirely":           "node config --all",
	} {
		refused(t, Sources{Define: []string{key + "=topsecret"}}, "unknown setting "+key+" (flag -D "+key+")", want)
		if _, err := Read(Sources{Define: []string{key + "=topsecret"}}); strings.Contains(err.Error(), "topsecret") {
			t.Errorf("the value was printed: %v", err)
		}
	}
	refused(t, Sources{Env: []string{"WEIR_REST_PROT=1"}}, "unknown environment variable WEIR_REST_PROT: did you mean WEIR_REST_PORT?")
	refused(t, Sources{Env: []string{"WEIR_KONTROL_PORT=1"}}, "did you mean WEIR_CONTROL_PORT?")
	read(t, Sources{Env: []string{"WEIR_JOBMANAGER_PORT=tcp://10.1.1.1:80", "WEIR_SERVICE_HOST=10.1.1.1", "WEIR_X_SERVICE_PORT_HTTP=80", "WEIR_PORT_80_TCP_ADDR=10.1.1.1"}})
	refused(t, Sources{Env: []string{"WEIR_NONSENSE_AND_MORE=1"}}, "node config --all")
	name := file(t, "rest.port: 1\nrest.prot: 2\n")
	refused(t, Sources{Config: name}, "unknown setting rest.prot ("+name+":2): did you mean rest.port?")
}

func TestFiles(t *testing.T) {
	for name, c := range map[string]struct {
		text  string
		words []string
	}{
		"not YAML":     {"a: [1", []string{"settings file", "yaml"}},
		"a list":       {"- 1\n", []string{":1: expected a map"}},
		"a word":       {"hello\n", []string{"expected a map"}},
		"twice":        {"rest.port: 1\nrest:\n  port: 2\n", []string{":3: rest.port is already set in line 1"}},
		"alias":        {"rest.port: &p 1\nparallelism.default: *p\n", []string{":2: parallelism.default: aliases"}},
		"no value":     {"rest.port:\n", []string{"rest.port has no value", ":1)"}},
		"documents":    {"rest.port: 1\n---\nrest.port: 2\n", []string{"more than one YAML document"}},
		"deep":         {strings.Repeat("{a: ", 30) + "1" + strings.Repeat("}", 30), []string{"nested more than 16 deep"}},
		"list of maps": {"weir.join: [{a: b}]\n", []string{"plain values only"}},
		"no key":       {"? [a]\n: 1\n", []string{"a key must be a plain string"}},
		"large":        {"# " + strings.Repeat("x", 1<<20), []string{"larger than 1048576 bytes"}},
		"secret":       {"s3.endpoint: https://user:topsecret@minio\n", []string{"s3.endpoint: its value (", "without user"}},
	} {
		t.Run(name, func(t *testing.T) {
			src := Sources{Config: file(t, c.text)}
			refused(t, src, c.words...)
			if _, err := Read(src); strings.Contains(err.Error(), "topsecret") {
				t.Errorf("the value was printed: %v", err)
			}
		})
	}
	for _, empty := range []string{"", "# nothing\n", "---\n", "{}\n", "null\n"} {
		read(t, Sources{Config: file(t, empty)})
	}
}

func FuzzFile(f *testing.F) {
	f.Add("rest.port: 1\nweir: {join: [a, b]}\n")
	f.Add("a: &x [*x]")
	f.Add("? {a: b}\n: c")
	f.Fuzz(func(t *testing.T, text string) {
		all, errs := parseFile("f", text)
		for _, g := range all {
			if g.key == "" || g.source.Kind != FromFile {
				t.Errorf("%+v", g)
			}
		}
		for _, err := range errs {
			if !strings.HasPrefix(err.Error(), "settings file f") {
				t.Errorf("%v", err)
			}
		}
	})
}

func TestAddresses(t *testing.T) {
	s := read(t, Sources{Define: []string{
		"weir.bind-host=0.0.0.0", "weir.host=node1.example", "taskmanager.bind-host=10.1.0.1",
		"rest.bind-address=127.0.0.1", "rest.port=0", "weir.control.advertise=proxy.example:99",
	}})
	for _, c := range []struct{ got, want Endpoint }{
		{s.Gossip, Endpoint{"0.0.0.0:7946", "node1.example:7946"}},
		{s.Control, Endpoint{"0.0.0.0:6123", "proxy.example:99"}},
		{s.Raft, Endpoint{"0.0.0.0:6124", "node1.example:6124"}},
		{s.Data, Endpoint{"10.1.0.1:6121", "10.1.0.1:6121"}},
		{s.HTTP, Endpoint{"127.0.0.1:0", ""}},
	} {
		if c.got != c.want {
			t.Errorf("got %v, want %v", c.got, c.want)
		}
	}
	if w := strings.Join(s.Warnings(), "\n"); !strings.Contains(w, "no TLS") || !strings.Contains(w, "gossip is not encrypted") {
		t.Errorf("it is open and warns only of %q", w)
	}
	v6 := read(t, Sources{Define: []string{"weir.bind-host=::1"}})
	if want := (Endpoint{"[::1]:7946", "[::1]:7946"}); v6.Gossip != want {
		t.Errorf("got %v, want %v", v6.Gossip, want)
	}
	free := read(t, Sources{Define: []string{"weir.gossip.port=0", "weir.control.port=0", "weir.raft.port=0", "taskmanager.data.port=0", "rest.port=0"}})
	if want := (Endpoint{"127.0.0.1:0", ""}); free.Gossip != want || free.Control != want || free.HTTP != want {
		t.Errorf("got %v, %v, %v; want %v", free.Gossip, free.Control, free.HTTP, want)
	}
	worker := read(t, Sources{Define: []string{"weir.node.roles=taskmanager", "weir.join=localhost", "weir.raft.port=8081"}})
	if worker.BootstrapExpect != 0 || worker.Slots != 3 {
		t.Errorf("a worker expects %d and has %d slots", worker.BootstrapExpect, worker.Slots)
	}
	boss := read(t, Sources{Define: []string{"weir.node.roles=jobmanager", "taskmanager.numberOfTaskSlots=9"}})
	if boss.Slots != 0 {
		t.Errorf("a jobmanager has %d slots", boss.Slots)
	}
}

func TestTLSIsOnWithItsFiles(t *testing.T) {
	files := []string{"weir.tls.cert.file=c.pem", "weir.tls.key.file=k.pem", "weir.tls.ca.file=ca.pem"}
	s := read(t, Sources{Define: files})
	if !s.TLS.Internal || !s.TLS.REST || !s.TLS.RESTMutual || s.TLS.Name != "weir" {
		t.Errorf("got %+v", s.TLS)
	}
	s = read(t, Sources{Define: append(files, "security.ssl.rest.enabled=false", "weir.tls.name=prod.weir")})
	if !s.TLS.Internal || s.TLS.REST || s.TLS.RESTMutual || s.TLS.Name != "prod.weir" {
		t.Errorf("got %+v", s.TLS)
	}
}

func TestRestartStrategies(t *testing.T) {
	s := read(t, Sources{Define: []string{
		"restart-strategy.type=failure-rate", "restart-strategy.failure-rate.delay=3 s", "restart-strategy.failure-rate.max-failures-per-interval=5",
		"restart-strategy.fixed-delay.delay=9 s",
	}})
	if s.Restart.Type != scheduler.FailureRate || s.Restart.Delay != 3000 || s.Restart.MaxFailures != 5 {
		t.Errorf("got %+v: an option of another strategy has an effect", s.Restart)
	}
	if s := read(t, Sources{Define: []string{"restart-strategy.type=disable"}}); s.Restart.Type != scheduler.NoRestart {
		t.Errorf("got %+v", s.Restart)
	}
	// The defaults that are documented are the scheduler's, and the keys are all of its.
	var keys []string
	for _, kind := range []string{"exponential-delay", "fixed-delay", "failure-rate"} {
		c := scheduler.RestartConfig{Type: scheduler.RestartType(kind)}
		values := map[string]string{}
		for _, k := range Keys() {
			if strings.HasPrefix(k.Name, "restart-strategy."+kind) {
				keys = append(keys, k.Name)
				values[k.Name] = k.Default
			}
		}
		got, err := scheduler.ReadRestartConfig(c, values, restartDuration)
		if err != nil {
			t.Fatal(err)
		}
		want := scheduler.DefaultRestartConfig()
		want.Type = got.Type
		switch got.Type {
		case scheduler.FixedDelay:
			want = scheduler.RestartConfig{Type: got.Type, Attempts: want.Attempts, Delay: want.Delay}
		case scheduler.FailureRate:
			want = scheduler.RestartConfig{Type: got.Type, Delay: want.Delay, MaxFailures: want.MaxFailures, Interval: want.Interval}
		default:
			want.Attempts, want.Delay, want.MaxFailures, want.Interval, want.SameFailures = 0, 0, 0, 0, 0 // who asks for a strategy has just that
		}
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("defaults of %s: %s", kind, d)
		}
	}
	keys = append(keys, restartType)
	slices.Sort(keys)
	if want := scheduler.RestartKeys(); !slices.Equal(keys, want) {
		t.Errorf("keys %q, the scheduler has %q", keys, want)
	}
}

// TestEveryKeyReadsWhatItPrints sets each key to a value that is not its default.
func TestEveryKeyReadsWhatItPrints(t *testing.T) {
	values := map[string]string{"list of names": "a,b.example", "list of host:port": "h:1,i:2", "host:port": "h:1", "host": "10.0.0.7", "id": "c-1", "path": "/x", "path or URL": "s3://b/p",
		"URL": "https://minio:9000", "string": "x", "port": "1234", "integer": "7", "number": "1", "duration": "35 min", "size": "7 mb",
		"port range": "6200-6299", "list": "actors=debug", "list of hosts": "a.test:443,*.b.test",
		"list of paths": "/a,/b", "transit key": "transit/weir"}
	envs := map[string]string{}
	for _, r := range rows() {
		v, ok := values[r.field.kind]
		switch r.field.kind {
		case "choice":
			v = r.field.allowed[strings.LastIndexAny(r.field.allowed, " ")+1:]
			ok = true
		case "fraction":
			v, ok = "0.4", true
		case "boolean":
			v, ok = fmt.Sprint(r.field.show(defaults()) != "true"), true
		}
		if r.name == "weir.raft.election-timeout" {
			v = "35 s"
		}
		if !ok {
			t.Fatalf("%s: no value of kind %s", r.name, r.field.kind)
		}
		s := defaults()
		if !r.field.set(s, v) {
			t.Errorf("%s: %q was refused: it must be %s", r.name, v, r.field.allowed)
		}
		if got := r.field.show(s); got != v {
			t.Errorf("%s: %q is printed as %q", r.name, v, got)
		}
		if d := r.field.show(defaults()); r.derived == "" && !r.field.set(defaults(), d) {
			t.Errorf("%s: its default %q was refused", r.name, d)
		}
		if other := envs[envName(r.name)]; other != "" {
			t.Errorf("%s and %s are both %s", other, r.name, envName(r.name))
		}
		envs[envName(r.name)] = r.name
		if r.doc == "" || !strings.HasSuffix(r.doc, ".") || r.group == "" {
			t.Errorf("%s: doc %q", r.name, r.doc)
		}
	}
	s := read(t, Sources{Define: []string{"weir.log.level=DEBUG", "execution.checkpointing.externalized-checkpoint-retention=delete_on_cancellation"}})
	if s.LogLevel != slog.LevelDebug || s.Checkpointing.OnCancel != checkpoint.DeleteOnCancel {
		t.Errorf("level %v, retention %v", s.LogLevel, s.Checkpointing.OnCancel)
	}
}

func TestAmounts(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"10 s": 10 * time.Second, "10s": 10 * time.Second, "1 min": time.Minute, "1min": time.Minute, "1m": time.Minute, "1h30m": 90 * time.Minute,
		"1 h 30 min": 90 * time.Minute, "1.5 h": 90 * time.Minute, "250": 250 * time.Millisecond, "0": 0, "2 days": 48 * time.Hour, "0.1s": 100 * time.Millisecond,
		"5 MS": 5 * time.Millisecond, "1000us": time.Millisecond, " 3 sec ": 3 * time.Second, "366 d": 366 * day,
	} {
		if got, err := ParseDuration(text); err != nil || got != want {
			t.Errorf("%q is %v, %v; want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", " ", "s", "-1 s", "-5", "1 x", "1.2.3 s", "1us", "1e3 s", "1s 2", "999999999999 d", "99999999999999999999", "NaN s", "1 s s"} {
		if got, err := ParseDuration(text); err == nil {
			t.Errorf("%q was taken for %v", text, got)
		}
	}
	for text, want := range map[string]int64{"64mb": 64 << 20, "64 MiB": 64 << 20, "1 gb": 1 << 30, "17": 17, "2k": 2 << 10, "3 bytes": 3} {
		if got, err := ParseSize(text); err != nil || got != want {
			t.Errorf("%q is %d, %v; want %d", text, got, err, want)
		}
	}
	for _, text := range []string{"", "mb", "1.5 mb", "-1", "1 mb 2", "9999999999 tb", "1 lot"} {
		if got, err := ParseSize(text); err == nil {
			t.Errorf("%q was taken for %d", text, got)
		}
	}
}

func TestPrint(t *testing.T) {
	s := read(t, Sources{Define: []string{"rest.port=9000"}, Env: []string{"WEIR_LOG_LEVEL=warn"}})
	var b strings.Builder
	if err := s.Print(&b, PrintOptions{}); err != nil {
		t.Fatal(err)
	}
	want := fmt.Sprintf(`KEY             VALUE  SOURCE
weir.log.level  warn   environment variable WEIR_LOG_LEVEL
rest.port       9000   flag -D rest.port
%d more have their defaults: --all shows them
`, len(Keys())-2)
	if d := cmp.Diff(want, b.String()); d != "" {
		t.Error(d)
	}
	b.Reset()
	if err := s.Print(&b, PrintOptions{JSON: true}); err != nil {
		t.Fatal(err)
	}
	want = `[
  {
    "key": "weir.log.level",
    "value": "warn",
    "source": "env",
    "where": "WEIR_LOG_LEVEL",
    "doc": "Minimum level of log messages."
  },
  {
    "key": "rest.port",
    "value": "9000",
    "source": "flag",
    "where": "-D rest.port",
    "doc": "Port for HTTP: commands, REST and UI."
  }
]
`
	if d := cmp.Diff(want, b.String()); d != "" {
		t.Error(d)
	}
	b.Reset()
	if err := s.Print(&b, PrintOptions{All: true}); err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{"weir.bind-host ", "default, from weir.bind-host", "127.0.0.1:6123", "Minimum level of log messages."} {
		if !strings.Contains(b.String(), line) {
			t.Errorf("%q is not in\n%s", line, b.String())
		}
	}
}

func TestGossipKeys(t *testing.T) {
	first, second := strings.Repeat("a", 32), strings.Repeat("b", 16)
	encode := func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }
	keys := func(text string) ([][]byte, error) {
		return read(t, Sources{Define: []string{"weir.gossip.keys.file=" + file(t, text)}}).GossipKeys()
	}
	got, err := keys("# first\n" + encode(first) + "\n\n" + encode(second))
	if err != nil || len(got) != 2 || string(got[0]) != first || string(got[1]) != second {
		t.Errorf("got %q, %v", got, err)
	}
	for name, text := range map[string]string{"no base64": "topsecret!", "short": encode("topsecret"), "none": "# none\n", "many": strings.Repeat(encode(first)+"\n", 9)} {
		if _, err := keys(text); err == nil || strings.Contains(err.Error(), "topsecret") || strings.Contains(err.Error(), encode("topsecret")) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if got, err := read(t, Sources{}).GossipKeys(); got != nil || err != nil {
		t.Errorf("without a file: %q, %v", got, err)
	}
	missing := read(t, Sources{Define: []string{"weir.gossip.keys.file=/nowhere"}})
	if _, err := missing.GossipKeys(); err == nil || !strings.Contains(err.Error(), "weir.gossip.keys.file /nowhere (flag -D weir.gossip.keys.file): no such file") {
		t.Errorf("%v", err)
	}
}

const configDoc = "../../docs/reference/settings.md"

// configIntro has a tilde for each backquote.
const configIntro = `# Settings of a node

<!-- Generated by make docs from node/settings/keys.go and internal/jobconfig/table.go. -->

Settings come from the defaults, a YAML file (~--config FILE~ or ~WEIR_CONFIG~), environment variables and flags (~-D KEY=VALUE~). A later
source overrides an earlier one. ~weir config~ prints the effective settings and their sources, and ~--all~ adds the defaults.

- Settings marked **Live**, and all reporters, can [change without a restart](../operate/cluster.md#changing-settings-without-a-restart).
- In YAML, keys may be flat or nested. [Flink's configuration files](../start/flink-config.md) work too.
- Durations are written as ~10 s~, ~500 ms~, ~1 min~ or ~1h30m~. A bare number is milliseconds.
- Sizes are written as ~64 mb~, and a kb is 1,024 bytes.
- The settings below take secrets as paths of files. Passwords of SQL tables are [options](options.md), and are stored in the catalog.
- ~weir run -D KEY=VALUE~ sets ~state.backend.type~, ~restart-strategy.*~ and ~execution.checkpointing.*~, except for the directories,
  and the settings of [rescaling and autoscaling](#rescaling-and-autoscaling) for a single job.
`

// commandInHelp matches the commands that descriptions name. The manual calls the program weir.
var commandInHelp = regexp.MustCompile(`\bnode (logs|sql gateway|checkpoints) `)

func TestConfigDocIsCurrent(t *testing.T) {
	want := strings.ReplaceAll(configIntro, "~", "`") + commandInHelp.ReplaceAllString(Markdown(), "weir $1 ")
	if *rewrite {
		if err := os.WriteFile(configDoc, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(configDoc)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(want, string(got)); d != "" {
		t.Errorf("docs/reference/settings.md is not current: go test ./node/settings -run ConfigDoc -rewrite\n%s", d)
	}
}
