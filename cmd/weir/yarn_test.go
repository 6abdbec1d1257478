//go:build linux

package main

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/node/yarn"
	"github.com/weirstream/weir/web"
)

// yarnUser is the user ann of a mini cluster.
type yarnUser struct {
	*user
	hadoop *servertest.Hadoop
}

func newYARN(t *testing.T, properties ...string) *servertest.Hadoop {
	h := servertest.YARN(t, properties...)
	h.Do(t, "home ann")
	t.Cleanup(func() {
		if !t.Failed() {
			return
		}
		_ = filepath.WalkDir(h.ConfDir, func(path string, d fs.DirEntry, _ error) error {
			if d != nil && (d.Name() == "stderr" || d.Name() == "weir.log") && strings.HasSuffix(filepath.Dir(path), "_000001") {
				text, _ := os.ReadFile(path)
				t.Logf("%s:\n%s", path, text[max(0, len(text)-1500):])
			}
			return nil
		})
	})
	return h
}

func ann(t *testing.T, h *servertest.Hadoop, env ...string) yarnUser {
	return yarnUser{newDeployer(t, append(env, "HADOOP_CONF_DIR="+h.ConfDir, "USER=ann")...).withoutPorts(), h}
}

func (u yarnUser) status(name string) (a yarn.Application) {
	u.t.Helper()
	if out := u.shell("weir yarn status --json " + name); json.Unmarshal([]byte(out), &a) != nil {
		u.t.Fatal(out)
	}
	return a
}

func (u yarnUser) kill(container string) {
	u.t.Helper()
	if u.hadoop.Do(u.t, "kill "+container) == "" {
		u.t.Fatalf("%s has no process", container)
	}
}

// verify checks the output of the ledger job, as Hadoop's own client reads it.
func (u yarnUser) verify(dir string) {
	u.t.Helper()
	if err := os.WriteFile(filepath.Join(u.dir, "all.jsonl"), []byte(u.hadoop.Do(u.t, "cat "+dir)), 0o600); err != nil {
		u.t.Fatal(err)
	}
	verifyLedger(u.t, u.dir)
}

func in(name string) string { return `eval "$(weir yarn env ` + name + `)"; ` }

// progresses waits until the job of an application completes a checkpoint with all its taskmanagers.
func (u yarnUser) progresses(name string, taskManagers int) {
	u.t.Helper()
	u.until("weir yarn status "+name, fmt.Sprintf("taskmanagers: %d,", taskManagers))
	u.checkpoints(u.shell("weir yarn env " + name))
}

// The ledger job keeps every result exactly once through all faults. The cluster has Kerberos, encrypts its calls, and issues tickets
// that expire many times meanwhile.
func TestYARNLedger(t *testing.T) {
	kdc := servertest.Kerberos(t)
	h := newYARN(t, kdc.ForHadoop(t), "hadoop.rpc.protection=privacy", "dfs.data.transfer.protection=authentication")
	keytab := kdc.Keytab(t, "+requires_preauth -maxlife 20s", "other", "ann")
	u := ann(t, h, "WEIR_CONFIG=flink-conf.yaml")
	u.shell(fmt.Sprintf(`cat > flink-conf.yaml <<EOF
security.kerberos.login.keytab: %s
security.kerberos.login.principal: ann@WEIR.TEST
yarn.application.name: books
yarn.application-attempts: 3
execution.checkpointing.interval: 2s
EOF
cp "$(command -v weir)" first && cp first second && echo >> second
weir yarn run --linger 40s ./first ledger --detached --param output=hdfs:///user/ann/ledger`, keytab) + ledgerParams)
	u.progresses("books", 1)
	first := u.status("books")
	if got := h.Do(t, "owner /user/ann/.weir/"+first.ID); got != "ann rwx------" {
		t.Errorf("the directory with the keytab is %s", got)
	}

	t.Log("a scale-up")
	u.shell(in("books") + "weir rescale ledger --parallelism 2")
	u.progresses("books", 2)

	t.Log("a killed worker")
	lost := u.status("books").TaskManagers[0].ID
	u.kill(lost)
	u.until("weir yarn status books", "last lost container: "+lost)
	u.progresses("books", 2)

	t.Log("a worker is killed while no ResourceManager is active")
	lost, variables := u.status("books").TaskManagers[0].ID, u.shell("weir yarn env books")
	h.Do(t, "rm-stop")
	u.until("weir yarn status books --timeout 0s", "reason: no ResourceManager is active")
	u.refused("weir yarn status --timeout 0s", 4, "no ResourceManager is active")
	u.checkpoints(variables)
	u.kill(lost)
	h.Do(t, "rm-start-other")
	u.until("weir yarn status books", "last lost container: "+lost)
	u.progresses("books", 2)

	t.Log("a killed master, and a failover of HDFS")
	u.kill(u.status("books").Container)
	h.Do(t, "failover")
	u.until("weir yarn status books", "attempt 2")
	u.progresses("books", 2)

	t.Log("all containers are killed")
	u.kill("container_")
	u.until("weir yarn status books", "attempt 3")
	u.progresses("books", 2)

	t.Log("the attempts are used up")
	u.refused("weir yarn start --resume books", 2, "is still RUNNING")
	u.kill("container_")
	u.until("weir yarn status books", "is FAILED")
	u.shell("weir yarn start --resume books")
	u.refused("weir yarn start --name twice --resume "+first.ID, 2, "has been resumed already")
	u.progresses("books", 2)

	t.Log("an upgrade")
	u.shell(in("books") + "weir run ./second --replace ledger --param rate=0")
	u.until("weir yarn status books", "is SUCCEEDED")
	u.verify("/user/ann/ledger")
	if left := h.Do(t, "cat /user/ann/.weir"); left != "" {
		t.Errorf("%d bytes are left in the staging directories", len(left))
	}

	t.Log("kinit in place of a keytab")
	kdc.Run(t, "kinit", "-kt", kdc.Keytab(t, "", "bob"), "bob")
	h.Do(t, "home bob")
	out := ann(t, h).shell("weir yarn run ledger --param count=1000 --param output=hdfs:///user/bob/ledger")
	if !strings.Contains(out, "loses access to HDFS after") || h.Do(t, "cat /user/bob/ledger") == "" {
		t.Errorf("no warning, or no output:\n%s", out)
	}
}

func TestYARN(t *testing.T) {
	h := newYARN(t)
	const asAnn = "HADOOP_USER_NAME=ann"
	t.Run("manual", func(t *testing.T) {
		ann(t, h, asAnn).follow("docs/operate/yarn.md", false)
		if got := h.Do(t, "cat /user/ann/numbers") + h.Do(t, "cat /user/ann/.weir"); got != "1\n2\n3\n" {
			t.Errorf("got %.100q", got)
		}
	})
	t.Run("invalid", func(t *testing.T) {
		u := ann(t, h, asAnn)
		u.refused("weir yarn start --taskmanager-memory 64gb", 2, "YARN allows at most")
		u.refused("weir yarn start --taskmanager-memory 2", 2, "cannot use \"2\" as the memory")
		u.refused("weir yarn start --min-taskmanagers 3 --max-taskmanagers 2", 2, "cannot be from 3 to 2")
		u.refused("echo text > text; weir yarn start --binary text", 2, "not an executable for Linux")
		u.refused("weir yarn start -D weir.access.file=missing", 2, "weir.access.file: open missing")
		u.refused("weir yarn run ./missing", 2, "there is no program")
		u.refused("weir yarn stop nothing", 3, "has none called nothing")
		u.refused("HADOOP_CONF_DIR=$PWD weir yarn status", 1, "neither yarn.resourcemanager.address nor")
		u.refused("weir yarn start --queue nowhere", 1, "nowhere")
		u.refused("weir yarn start --attempts 1 -D execution.checkpointing.dir=hdfs:///forbidden", 1, "permission denied for user ann")
		u.refused("weir yarn run ledger --param colour=red", 2, "colour")
		if out := u.shell("weir yarn status --json") + h.Do(t, "cat /user/ann/.weir"); out != "[]\n" {
			t.Errorf("left behind: %.300s", out)
		}
	})
	t.Run("capacity", func(t *testing.T) {
		u := ann(t, h, asAnn)
		u.shell("weir yarn start --name 'two words' --idle-timeout 2s --max-taskmanagers 1 --taskmanager-memory 3gb")
		const name = "'two words'"
		t.Cleanup(func() { u.try("weir yarn stop --force " + name) })
		u.refused("weir yarn start --name "+name, 2, "is already called two words")
		u.shell(in(name) + "weir run ledger --detached --parallelism 3 --param output=hdfs:///user/ann/waits" + ledgerParams)
		u.until("weir yarn status "+name, "reason: the jobs require 3 slots, and the maximum of 1 taskmanagers has 1")
		u.shell("weir yarn scale " + name + " 0 --max 5")
		u.until("weir yarn status "+name, "reason: waiting for 1 more containers of 3072 MB and 1 vcores: the queue default has no capacity")
		u.refused("weir yarn start --name late --timeout 3s", 1, "is still ACCEPTED after 3s")
		u.until("weir yarn status late", "is KILLED")
		u.refused("weir yarn stop "+name, 1, "--force ends it without savepoints")
		u.shell(in(name) + "weir cancel ledger")
		u.until("weir yarn status "+name, "taskmanagers: 0,")
		u.refused("weir yarn stop --force "+name, 0, "is KILLED")
	})
	t.Run("scaling", func(t *testing.T) { testScaling(t, ann(t, h, asAnn)) })
	t.Run("private", func(t *testing.T) { testPrivate(t, ann(t, h, asAnn)) })
	t.Run("savepoint", func(t *testing.T) {
		u := ann(t, h, asAnn)
		const output = " --param output=hdfs:///user/ann/moved"
		u.shell("weir yarn run --name old ledger --detached" + output + ledgerParams)
		u.progresses("old", 1)
		savepoint := regexp.MustCompile(`hdfs://\S+`).FindString(u.shell("weir yarn stop old"))
		const again = "weir yarn run --name new ledger --param count=200000 --param rate=0" + output + " --from-savepoint "
		if out, status := u.try(again + savepoint + "-missing"); status == 0 || !strings.Contains(out, "-missing") {
			t.Errorf("a missing savepoint is not refused:\n%s", out)
		}
		u.shell(again + savepoint)
		u.verify("/user/ann/moved")
	})
	t.Run("failed job", func(t *testing.T) {
		u := ann(t, h, asAnn)
		u.refused("weir yarn run --linger 3s ledger -D restart-strategy.type=none --fail-after 10s --param output=hdfs:///user/ann/fails"+
			ledgerParams, 1, "is FAILED")
		if out := u.until("weir yarn status ledger", "is FAILED"); !strings.Contains(out, "injected") {
			t.Errorf("the status lacks the reason:\n%s", out)
		}
	})
}

// The autoscaler gets containers. A rescale that cannot get them says why, and leaves the job as it was.
func testScaling(t *testing.T, u yarnUser) {
	u.shell("weir yarn start --name grows --max-taskmanagers 3 --taskmanager-memory 3gb -D slot.request.timeout=30s")
	t.Cleanup(func() { u.try("weir yarn stop --force grows") })
	u.shell(in("grows") + `weir run auction --detached --param events=0 --param rate=100 --param output=hdfs:///user/ann/grows \
  -D job.autoscaler.enabled=true -D job.autoscaler.vertex.min-parallelism=2 -D job.autoscaler.stabilization.interval=1s \
  -D job.autoscaler.metrics.window=2s`)
	runsOnTwo := func(out string) bool {
		var j web.Job
		return json.Unmarshal([]byte(out), &j) == nil && j.State == "RUNNING" &&
			slices.ContainsFunc(j.Vertices, func(v web.Vertex) bool { return v.Parallelism == 2 })
	}
	u.prints(in("grows")+"weir info auction --json", "parallelism 2", runsOnTwo)
	u.refused(in("grows")+"weir rescale auction --parallelism 4", 1, "the cluster may have at most 3")
	u.refused(in("grows")+"weir rescale auction --parallelism 3", 1, "the queue default has no capacity")
	u.prints(in("grows")+"weir info auction --json", "parallelism 2", runsOnTwo)
}

// An operator's SQL reaches neither the staging directory nor the checkpoints nor the files of containers.
func testPrivate(t *testing.T, u yarnUser) {
	// FLINK-18493: the staging directory is not in the home directory, and users share it.
	u.hadoop.Do(t, "shared /shared")
	const flags = " --staging-dir /shared "
	u.refused("HADOOP_USER_NAME=bob weir yarn start --queue nowhere"+flags, 1, "nowhere")
	u.shell(`echo 'roles: {operator: {users: [olga]}}' > access.yaml
weir token new olga --access-file access.yaml > olga.token
weir yarn start --name guarded --min-taskmanagers 1 -D weir.access.file=access.yaml --env 'JSON={"a": "b"}'` + flags)
	t.Cleanup(func() { u.try("weir yarn stop --force guarded" + flags) })
	a := u.status("guarded" + flags)
	asOperator := u.shell("weir yarn env guarded"+flags) + `weir secret ca > ca.pem; unset WEIR_SECRET_FILE
weir sql --ca ca.pem --token-file olga.token -f query.sql`
	query := func(text, want string, status int) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(u.dir, "query.sql"), []byte("SET 'table.dml-sync' = 'true';\n"+text+";"), 0o600); err != nil {
			t.Fatal(err)
		}
		u.refused(asOperator, status, want)
	}
	table := func(path string) string {
		return "CREATE TEMPORARY TABLE t (s STRING) WITH ('connector' = 'filesystem', 'format' = 'raw', 'path' = '" + path + "');\n"
	}
	// A SELECT alone would run in the client's process.
	const copyTo = `CREATE TEMPORARY TABLE o (s STRING) WITH ('connector' = 'filesystem', 'format' = 'raw', 'path' = 'hdfs:///user/ann/copy');
INSERT INTO o `
	query(table("hdfs:///user/ann/open")+"INSERT INTO t VALUES ('visible');\n"+copyTo+"SELECT * FROM t", "", 0)
	files := "/shared/ann/.weir/" + a.ID + "/files"
	scripts, _ := filepath.Glob(u.hadoop.ConfDir + "/yarn/*/*/*/usercache/ann/appcache/" + a.ID + "/" + a.Container + "/launch_container.sh")
	if len(scripts) != 1 {
		t.Fatalf("the master's scripts are %q", scripts)
	}
	u.refused(`eval "$(grep 'export JSON=' `+scripts[0]+`)"; echo "$JSON"`, 0, `{"a": "b"}`)
	const denied = " denied"
	for _, path := range []string{
		"hdfs://" + files + "/weir.secret.file", "hdfs://weir/shared/ann/.weir/*/files/*.file",
		"hdfs:///user/ann/weir/checkpoints/" + a.ID, scripts[0],
	} {
		query(table(path)+copyTo+"SELECT * FROM t", denied, 1)
	}
	query(table("hdfs://"+files)+"INSERT INTO t VALUES ('x')", denied, 1)
	query(`CREATE TEMPORARY MODEL m INPUT (s STRING) OUTPUT (p INT) WITH ('provider' = 'weir', 'path' = 'hdfs://`+files+`/application.json');
`+table("hdfs:///user/ann/open")+copyTo+"SELECT CAST(p AS STRING) FROM ML_PREDICT(TABLE t, MODEL m, DESCRIPTOR(s))", denied, 1)
	query(`CREATE TEMPORARY TABLE i (s STRING) WITH ('connector' = 'iceberg', 'catalog-type' = 'hadoop', 'catalog-name' = 'c',
  'warehouse' = 'hdfs://`+files+`', 'catalog-database' = 'd', 'catalog-table' = 'i');
INSERT INTO i VALUES ('x')`, denied, 1)
	restore := "weir run ledger --detached --param output=hdfs:///user/ann/unused --from-savepoint hdfs://" + files
	u.refused(u.shell("weir yarn env guarded"+flags)+restore, 2, "begins with a dot") // a store has no hidden names
	if got := u.hadoop.Do(t, "cat /user/ann/copy"); got != "visible\n" {
		t.Errorf("the copy has %d bytes", len(got))
	}
}

func TestYARNJar(t *testing.T) {
	if os.Getenv("WEIR_TEST_JARS") == "" {
		t.Skip("make test-yarn runs this with Java and Flink's jars")
	}
	dir := filepath.Join(os.Getenv("WEIR_TEST_JARS"), "jars", "flink2")
	u := ann(t, newYARN(t), "HADOOP_USER_NAME=ann", "FLINK_LIB_DIR="+dir+"/sdk")
	u.shell(`weir yarn run --env "FLINK_LIB_DIR=$FLINK_LIB_DIR" -- -c Limits ` + dir + `/test.jar file "$PWD/sum"`)
	if sum, err := os.ReadFile(filepath.Join(u.dir, "sum")); string(sum) != "5050" {
		t.Errorf("got %q, %v", sum, err)
	}
}
