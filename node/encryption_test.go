package node

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/vault/vaulttest"
	"github.com/weirstream/weir/node/clustersecret"
	"github.com/weirstream/weir/node/internal/engine"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/stream"
	"github.com/weirstream/weir/web"
)

// marker is planted in state, spill files, parameters and the catalog.
const marker = "m4rked-value"

// marking is a job that keeps the marker, a count and 4 KiB of noise for each key. Its state outgrows a budget of 4 MB.
type marking struct {
	seen        atomic.Int64 // the latest record
	fail, wrong atomic.Bool
}

const markedKeys = 1000

type markedValue struct {
	Count int64
	Text  string
	Noise [512]uint64
}

func (m *marking) jobs() []Job {
	return []Job{{Name: "marking", Params: []Param{{Name: "text", Default: marker}}, Build: func(p map[string]string) (*stream.Job, error) {
		job := stream.NewJob("marking")
		made := stream.From(job, generator.New(1<<40, nodetest.Fill, generator.Rate(4000)), stream.NoWatermarks[nodetest.Number]())
		keyed := stream.KeyBy(made, func(v *nodetest.Number) int64 { return v.N % markedKeys })
		stream.ProcessKeyed(keyed, func() stream.KeyedProcessSpec[int64, nodetest.Number, int64] {
			var value stream.ValueState[markedValue]
			return stream.KeyedProcessSpec[int64, nodetest.Number, int64]{
				Open: func(o *stream.OpenContext) error { value = stream.NewValueState[markedValue](o, "value"); return nil },
				Process: func(c *stream.KeyedContext[int64, int64], n *nodetest.Number) {
					if m.fail.CompareAndSwap(true, false) {
						panic("on purpose")
					}
					value.Update(c, func(v *markedValue) {
						m.wrong.CompareAndSwap(false, v.Count != n.N/markedKeys)
						v.Count, v.Text = v.Count+1, p["text"]
						for i := range v.Noise {
							v.Noise[i] = flow.HashUint64(uint64(n.N)<<9 + uint64(i))
						}
					})
					m.seen.Store(n.N)
				},
			}
		}, stream.UID("values")).To(blackhole.Sink[int64]())
		return job, nil
	}}}
}

// advances waits until the job has updated every key again, and takes a checkpoint.
func (m *marking) advances(n *testNode, id string) {
	n.t.Helper()
	target := m.seen.Load() + markedKeys
	n.await("the job advances", func() bool { return m.seen.Load() > target && n.state(id) == "RUNNING" })
	if _, err := n.Checkpoint(n.ctx, id); err != nil || m.wrong.Load() {
		n.t.Fatalf("a wrong count: %t; %v\n%s", m.wrong.Load(), err, n.log)
	}
}

// filesWithMarker returns the files below the directories that contain the marker.
func filesWithMarker(t *testing.T, dirs ...string) (found []string) {
	t.Helper()
	for _, dir := range dirs {
		err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
			if err == nil && e.Type().IsRegular() {
				var data []byte
				if data, err = os.ReadFile(path); bytes.Contains(data, []byte(marker)) {
					found = append(found, path)
				}
			}
			if errors.Is(err, fs.ErrNotExist) { // the job is running
				return nil
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return found
}

// spillIsMarked spills the marker, and looks for it in the spill file, which has no name any more. known is false without /proc.
func spillIsMarked(n *testNode) (found, known bool) {
	space := n.p.Engine.Env.Scratch.Open(func(err error) { n.t.Fatal(err) }, nil)
	defer space.Close()
	log, data := space.NewLog(), bytes.Repeat([]byte(marker), 1<<18)
	if log.Append(data); !bytes.Equal(log.Read(0, nil), data) {
		n.t.Error("a spilled block has changed")
	}
	open, _ := filepath.Glob("/proc/self/fd/*")
	for _, fd := range open {
		if name, _ := os.Readlink(fd); strings.HasPrefix(name, filepath.Join(n.dir, engine.StateDir, "weir-spill-")) {
			stored, err := os.ReadFile(fd)
			return bytes.Contains(stored, []byte(marker)), err == nil
		}
	}
	return false, false
}

func restoredLocally(n *testNode, id string) bool {
	j, err := n.Job(n.ctx, id)
	if err != nil {
		n.t.Fatal(err)
	}
	a, _ := n.Actor(n.ctx, j.Vertices[1].Subtasks[0].PID)
	return strings.Contains(fmt.Sprint(a.Events), "from a local copy")
}

// damageCopies changes a byte in the middle of each local copy of a checkpoint.
func damageCopies(n *testNode) {
	copies, _ := filepath.Glob(filepath.Join(n.dir, engine.CopiesDir, "*", "*"))
	for _, path := range copies {
		if data, _ := os.ReadFile(path); len(data) > 0 {
			data[len(data)/2] ^= 1
			nodetest.Put(n.t, path, string(data))
		}
	}
}

func keyFile(t *testing.T, lines ...string) (path, setting string) {
	t.Helper()
	path = nodetest.Put(t, filepath.Join(t.TempDir(), "keys"), strings.Join(lines, ""))
	return path, "weir.encryption.key.file=" + path
}

// restart closes n, and starts a node with its data directory.
func (n *testNode) restart(define ...string) *testNode {
	n.t.Helper()
	n.p.Close()
	next := startNode(n.t, n.p.Host.Jobs, append(define, "weir.node.data-dir="+n.dir)...)
	next.dir = n.dir
	return next
}

const markedTable = "CREATE TABLE db (id INT) WITH ('connector' = 'jdbc', 'url' = 'jdbc:postgresql://db/shop', 'table-name' = 't', " +
	"'password' = '" + marker + "')"

func onDisk(backend string) []string {
	return []string{
		"state.backend.type=" + backend, "taskmanager.memory.managed.size=4mb", "execution.checkpointing.incremental=true",
		"execution.checkpointing.interval=1h", "restart-strategy.type=fixed-delay", "restart-strategy.fixed-delay.attempts=1000",
		"restart-strategy.fixed-delay.delay=50ms", "execution.state-recovery.from-local=true",
	}
}

// No file of an encrypted job has the marker. Without encryption, the same search finds it in every kind of file.
func TestEncryptedFilesHaveNoPlantedValue(t *testing.T) {
	if testing.Short() {
		t.Skip("the state must outgrow its memory")
	}
	t.Parallel()
	for name, backend := range map[string]string{"runs": "runs", "pebble": "pebble", "vault": "heap", "clear": "runs"} {
		t.Run(name, func(t *testing.T) {
			m, store, savepoints, old := new(marking), t.TempDir(), t.TempDir(), clustersecret.Generate()
			keys, setting := keyFile(t, old)
			define := append(onDisk(backend), "execution.checkpointing.dir="+store)
			access := []string{setting}
			switch name {
			case "vault":
				v := vaulttest.Start(t)
				access = []string{
					"weir.encryption.vault.key=" + vaulttest.Key, "weir.vault.address=" + v.Address, "weir.vault.token.file=" + v.TokenFile,
				}
			case "clear":
				access = nil
			}
			n := startNode(t, m.jobs(), append(define, access...)...).leads(1)
			sql := secretsTest{n}
			sql.command(0, "sql", "-e", markedTable+"; ALTER TABLE db SET ('username' = 'ann')")
			id := n.submit("marking", 1, nil)
			m.advances(n, id)
			nodetest.Put(t, keys, clustersecret.Generate()+old)
			m.advances(n, id)
			m.fail.Store(true) // the restore reads files of both keys
			m.advances(n, id)
			if !restoredLocally(n, id) {
				t.Error("the local copy was not used")
			}
			if access != nil {
				damageCopies(n)
				m.fail.Store(true)
				m.advances(n, id)
			}
			savepoint, err := n.Savepoint(n.ctx, id, savepoints)
			if _, inStore := n.Savepoint(n.ctx, id, ""); err != nil || inStore != nil {
				t.Fatal(err, inStore)
			}
			found := strings.Join(filesWithMarker(t, n.dir, store, savepoints), "\n")
			if spilled, known := spillIsMarked(n); known && spilled != (access == nil) {
				t.Errorf("the spill file has the marker: %t", spilled)
			}
			if access == nil {
				for _, kind := range []string{
					n.dir + "/raft", n.dir + "/state", n.dir + "/recovery", store + "/" + id, store + "/savepoints", savepoints,
				} {
					if !strings.Contains(found, kind) {
						t.Errorf("the search finds nothing in %s", kind)
					}
				}
				return
			}
			if n.log.has("is damaged") {
				t.Errorf("a bad local copy counts as damage:\n%s", n.log)
			}
			if found != "" {
				t.Errorf("these files have the marker:\n%s", found)
			}
			inspect := []string{"inspect", savepoint, "values", "state/value"}
			if _, _, errOut := node(t, nil, inspect...); !strings.Contains(errOut, "is encrypted, and the encryption key is not available") {
				t.Errorf("inspect without a key: %s", errOut)
			}
			for _, d := range access {
				inspect = append(inspect, "-D", d)
			}
			if _, out, errOut := node(t, nil, inspect...); !strings.Contains(out, marker) {
				t.Errorf("inspect with the key: %.200s%s", out, errOut)
			}
		})
	}
}

// A running job is upgraded to encryption. After one checkpoint, no unencrypted file is left for later ones to build on.
func TestEncryptionIsTurnedOn(t *testing.T) {
	if testing.Short() {
		t.Skip("it restarts a node for each backend")
	}
	t.Parallel()
	for _, backend := range []string{"runs", "pebble"} {
		m, store := new(marking), t.TempDir()
		define := append(onDisk(backend), "execution.checkpointing.dir="+store, "execution.checkpointing.num-retained=1")
		n := startNode(t, m.jobs(), define...).leads(1)
		secretsTest{n}.command(0, "sql", "-e", markedTable)
		id := n.submit("marking", 1, nil)
		m.advances(n, id)
		m.advances(n, id)
		savepoint, err := n.Savepoint(n.ctx, id, t.TempDir())
		if err != nil || len(filesWithMarker(t, store)) == 0 {
			t.Fatal("there is no unencrypted checkpoint", err)
		}
		_, key := keyFile(t, clustersecret.Generate())
		n = n.restart(append(define, key)...).leads(0)
		n.await("the job is restored", func() bool { return n.state(id) == "RUNNING" })
		if _, err := n.Checkpoint(n.ctx, id); err != nil {
			t.Fatal(err)
		}
		n.await("the unencrypted files are gone", func() bool { return len(filesWithMarker(t, store, n.dir+"/recovery")) == 0 })
		n.await("the catalog is encrypted", func() bool { return !strings.Contains(fmt.Sprint(n.p.Metadata.Records.Objects()), marker) })
		m.advances(n, id)

		n = n.restart(append(define, key, "weir.encryption.strict=true")...).leads(0)
		m.advances(n, id)
		if _, err := n.Submit(n.ctx, web.Submission{Program: "marking", FromSavepoint: savepoint}); !strings.Contains(fmt.Sprint(err), "strict") {
			t.Errorf("an unencrypted savepoint: %v", err)
		}
		n.p.Close()
	}
}

// The older checkpoint could be restored, and the latest lacks only its key: the job waits for that key.
func TestMissingKeyIsNotDamage(t *testing.T) { bubble.Test(t, testMissingKeyIsNotDamage) }

func testMissingKeyIsNotDamage(t *testing.T) {
	m, store, old, lost := new(marking), t.TempDir(), clustersecret.Generate(), clustersecret.Generate()
	keys, key := keyFile(t, old)
	define := append(onDisk("heap"), "execution.checkpointing.dir="+store, "execution.checkpointing.num-retained=5")
	n := startNode(t, m.jobs(), append(define, key)...).leads(1)
	id := n.submit("marking", 1, nil)
	m.advances(n, id)
	nodetest.Put(t, keys, lost+old)
	m.advances(n, id)
	n.p.Close()
	before := nodetest.CheckpointsIn(t, filepath.Join(store, id))

	n = n.restart(define...)
	n.says("a job cannot be recovered yet", "is encrypted", "set weir.encryption.key.file")
	nodetest.Put(t, keys, old)
	m.seen.Store(-1)
	n = n.restart(append(define, key)...)
	n.says("add the key with the fingerprint")
	after := nodetest.CheckpointsIn(t, filepath.Join(store, id))
	if m.seen.Load() >= 0 || n.log.has("damaged") || !slices.Equal(before, after) {
		t.Fatalf("the job has run, or checkpoints were deleted: %q\n%s", after, n.log)
	}
	nodetest.Put(t, keys, old+lost)
	n.await("the job resumes", func() bool { return m.seen.Load() >= 0 })
	m.advances(n, id)
	if n.log.has("damaged") {
		t.Error(n.log)
	}

	savepoint, err := n.Savepoint(n.ctx, id, t.TempDir())
	files, _ := filepath.Glob(filepath.Join(savepoint, "*"))
	if err != nil || len(files) < 2 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		data, _ := os.ReadFile(file)
		changed := slices.Clone(data)
		changed[len(data)-20] ^= 1
		nodetest.Put(t, file, string(changed))
		if _, err := checkpoint.FindRestore(n.p.Storage.Store, savepoint, checkpoint.Expect{Job: "marking"}); !checkpoint.IsDamage(err) {
			t.Errorf("a changed byte in %s: %v", file, err)
		}
		nodetest.Put(t, file, string(data))
	}
}

// A job whose parameters have a missing key keeps no other job from running. It can be cancelled, and resumes when the key is back.
func TestMissingKeyDelaysOnlyItsJobs(t *testing.T) {
	bubble.Test(t, testMissingKeyDelaysOnlyItsJobs)
}

func testMissingKeyDelaysOnlyItsJobs(t *testing.T) {
	lost, kept := clustersecret.Generate(), clustersecret.Generate()
	keys, key := keyFile(t, lost)
	define := []string{key, sharedStore(t), "taskmanager.numberOfTaskSlots=4"}
	n := startNode(t, []Job{crossedJob()}, define...).leads(4)
	params := func() map[string]string { return map[string]string{"output": t.TempDir(), "count": endless} }
	submission := web.Submission{Program: "crossed", Key: strings.Repeat("1", 32), Parallelism: 1, Params: params()}
	waits, err := n.Submit(n.ctx, submission)
	if err != nil {
		t.Fatal(err)
	}
	running := func(id string) bool { return n.p.Engine.Env.Jobs.Status(flow.JobID(id)).State.String() == "RUNNING" }
	cancelled := n.submit("crossed", 1, params())
	nodetest.Put(t, keys, kept+lost)
	other := n.submit("crossed", 1, params())
	n.await("the jobs run", func() bool { return running(waits) && running(cancelled) && running(other) })
	if _, err := n.Checkpoint(n.ctx, waits); err != nil {
		t.Fatal(err)
	}
	n.p.Close()

	nodetest.Put(t, keys, kept)
	n = n.restart(define...).leads(3)
	added := n.submit("crossed", 1, params())
	n.await("the other jobs run", func() bool { return running(other) && running(added) })
	if again, err := n.Submit(n.ctx, submission); again != waits || err != nil {
		t.Errorf("the repeated submission: %s, %v", again, err)
	}
	if j, _ := n.Job(n.ctx, waits); j.State != "RESTARTING" || !strings.Contains(j.Reason, "add the key with the fingerprint") {
		t.Errorf("%s: %s", j.State, j.Reason)
	}
	if _, err := n.Savepoint(n.ctx, waits, t.TempDir()); !strings.Contains(fmt.Sprint(err), "waiting to be recovered") {
		t.Errorf("a savepoint: %v", err)
	}
	if err := n.Cancel(n.ctx, cancelled); err != nil || n.state(cancelled) != "CANCELLED" {
		t.Errorf("%s: %v", n.state(cancelled), err)
	}

	nodetest.Put(t, keys, kept+lost)
	n.await("the job resumes", func() bool { return running(waits) })
	if restored := n.p.Engine.Env.Jobs.Checkpoints(flow.JobID(waits)).Restored; restored.ID == 0 || n.state(cancelled) != "CANCELLED" {
		t.Errorf("it restored %+v, and the cancelled job is %s", restored, n.state(cancelled))
	}
}

// Only nodes with the leader's key get slots. Their workers encrypt too.
func TestEncryptedCluster(t *testing.T) {
	if testing.Short() {
		t.Skip("it starts worker processes")
	}
	t.Parallel()
	store := t.TempDir()
	shared, retain := "execution.checkpointing.dir="+store, "execution.checkpointing.externalized-checkpoint-retention=RETAIN_ON_CANCELLATION"
	_, key := keyFile(t, clustersecret.Generate())
	_, otherKey := keyFile(t, clustersecret.Generate())
	a := startNode(t, nil, shared, retain, key, "weir.encryption.strict=true").leads(1)
	member := []string{shared, "weir.join=" + a.gossip(), "weir.node.roles=taskmanager"}
	plain, foreign := startNode(t, nil, member...), startNode(t, nil, append(member, otherKey)...)
	startNode(t, nil, append(member, key)...)
	a.says("gets no slots", plain.p.Name, "give all nodes the same weir.encryption.*")
	a.says("gets no slots", foreign.p.Name, "add the key with the fingerprint")
	a.leads(2)
	code, out, errOut := node(t, nil, "run", os.Args[0], "crossed", "--parallelism", "2", "--param", "output="+t.TempDir(),
		"--param", "rate=0", "--verify", "--data-dir", a.dir)
	if code != 0 || !strings.Contains(out, "equal: 300") {
		t.Fatalf("status %d\n%s%s\n%s", code, out, errOut, a.log)
	}
	files, _ := filepath.Glob(filepath.Join(store, "crossed-*", "chk-*", "*"))
	for _, file := range files {
		if encrypted, err := checkpoint.IsEncrypted(a.p.Storage.Store, file); !encrypted && err == nil {
			t.Errorf("%s is not encrypted", file)
		}
	}
	if len(files) < 2 {
		t.Errorf("the checkpoint has the files %q", files)
	}
}

func TestNodeNeedsItsKey(t *testing.T) {
	dir := "weir.node.data-dir=" + t.TempDir()
	_, key := keyFile(t, clustersecret.Generate())
	refusedToStart(t, []string{dir, key + ".missing"}, "weir.encryption.key.file", "does not exist")
}

func TestEncryptedLocalRun(t *testing.T) {
	keys, _ := keyFile(t, clustersecret.Generate())
	run := []string{"run", "numbers", "--local", "--checkpoint-dir", t.TempDir(), "--param", "output=" + t.TempDir(), "--param", "rate=0"}
	for i, c := range []struct{ keys, want string }{{keys, "FINISHED"}, {"", "the encryption key is not available"}, {keys, "FINISHED"}} {
		if t.Setenv("WEIR_ENCRYPTION_KEY_FILE", c.keys); i == 1 {
			run = append(run, "--restore", "latest")
		}
		_, out, errOut := node(t, []Job{nodetest.Numbers(nil)}, run...)
		if !strings.Contains(out+errOut, c.want) || strings.Contains(out+errOut, "WEIR_ENCRYPTION_KEY_FILE") {
			t.Errorf("run %d: %s%s", i, out, errOut)
		}
	}
}
