package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/weirstream/weir/bench/internal/harness"
	"github.com/weirstream/weir/filesystem/s3/s3test"
	"github.com/weirstream/weir/internal/launch"
)

// flink is a standalone session cluster of the distribution in PyFlink. Its master has the first port for HTTP, and the
// second for RPC.
type flink struct {
	*bench
	backend string
	home    string
}

// flinkSettings make Flink notice a killed worker as soon as Weir does, and give each backend its best mode.
// ForSt caches whole files, so they must be far smaller than its cache. It keeps several connections for each open
// file, and hangs when Hadoop's pool has none left.
// The S3 server refuses to delete the marker of a directory that has files.
const flinkSettings = `
heartbeat.interval: 200 ms
heartbeat.rpc-failure-threshold: 1
restart-strategy.type: fixed-delay
restart-strategy.fixed-delay.delay: 0 s
restart-strategy.fixed-delay.attempts: 20
execution.checkpointing.interval: 1000 h
execution.checkpointing.incremental: true
state.backend.rocksdb.use-bloom-filter: true
state.backend.forst.use-bloom-filter: true
state.backend.forst.compaction.level.target-file-size-base: 8mb
taskmanager.network.memory.buffer-debloat.enabled: true
rest.bind-address: localhost
s3.path.style.access: true
s3.endpoint.region: us-east-1
security.delegation.tokens.enabled: false
fs.s3a.connection.maximum: 4096
fs.s3a.directory.marker.retention: keep
fs.s3a.aws.credentials.provider: org.apache.hadoop.fs.s3a.SimpleAWSCredentialsProvider
`

func newFlink(b *bench, backend string) (flink, error) {
	homes, _ := filepath.Glob(filepath.Join(b.pyflink, "lib", "*", "site-packages", "pyflink")) // a bad pattern finds none
	if len(homes) == 0 {
		return flink{}, fmt.Errorf("%s has no PyFlink: use make bench NAME=remote-state-flink", b.pyflink)
	}
	return flink{b, backend, homes[0]}, nil
}

// command runs a script of the distribution, with a directory and a configuration of its own.
func (f flink) command(name, endpoint string, diskLimit int64, script string, args ...string) (launch.Command, error) {
	dir := filepath.Join(f.Dir, name)
	conf := dir + "-conf"
	if err := errors.Join(os.Mkdir(dir, 0o700), os.CopyFS(conf, os.DirFS(filepath.Join(f.home, "conf")))); err != nil {
		return launch.Command{}, err
	}
	file := filepath.Join(conf, "config.yaml")
	usual, err := os.ReadFile(file)
	text := strings.Replace(string(usual), "port: 6123", fmt.Sprint("port: ", f.Port+1), 1) + flinkSettings + strings.Join([]string{
		fmt.Sprint("rest.port: ", f.Port), "io.tmp.dirs: " + dir, "web.tmpdir: " + dir, "env.pid.dir: " + conf, "fs.s3a.buffer.dir: " + conf,
		"s3.endpoint: " + endpoint, "s3.access-key: " + s3test.Key, "s3.secret-key: " + s3test.Secret,
		"execution.checkpointing.dir: s3://" + s3test.Bucket + "/checkpoints", "state.backend.type: " + f.backend,
		fmt.Sprint("table.exec.async-state.enabled: ", f.backend == "forst"), fmt.Sprintf("taskmanager.memory.managed.size: %dm", f.memory),
	}, "\n")
	if diskLimit > 0 {
		text += fmt.Sprintf("\nstate.backend.forst.cache.size-based-limit: %db", diskLimit)
	}
	return launch.Command{
		Args: append([]string{"bash", filepath.Join(f.home, "bin", script)}, args...),
		Env: append([]string{
			"FLINK_HOME=" + f.home, "FLINK_CONF_DIR=" + conf, "FLINK_LOG_DIR=" + conf, "FLINK_PLUGINS_DIR=" + f.plugins,
		}, account...),
	}, cmp.Or(err, os.WriteFile(file, []byte(text+"\n"), 0o600))
}

func (f flink) start(name, endpoint string, diskLimit int64, script string) (*launch.Process, error) {
	c, err := f.command(name, endpoint, diskLimit, script, "start-foreground")
	if err != nil {
		return nil, err
	}
	return f.Start(name, c)
}

func (f flink) startMaster() error {
	_, err := f.start("master", f.endpoint, 0, "jobmanager.sh")
	return err
}

func (f flink) startWorker(name, endpoint string, diskLimit int64) (*launch.Process, error) {
	return f.start(name, endpoint, diskLimit, "taskmanager.sh")
}

// submit reads the numbers from a file, because Flink's datagen keeps a whole sequence in memory and in each checkpoint.
func (f flink) submit(ctx context.Context) (string, error) {
	const updates = 20_000_000 // more rows than a run takes
	var numbers []byte
	for n := range f.input.keys + updates {
		numbers = append(strconv.AppendInt(numbers, n, 10), '\n')
	}
	data, file := filepath.Join(f.Dir, "numbers.csv"), filepath.Join(f.Dir, "job.sql")
	script := f.input.script(fmt.Sprintf("'connector' = 'filesystem', 'path' = '%s', 'format' = 'csv'", data)) + ";\n"
	c, err := f.command("client", f.endpoint, 0, "sql-client.sh", "-f", file, "-hist", file+".history")
	if err := errors.Join(err, os.WriteFile(data, numbers, 0o600), os.WriteFile(file, []byte(script), 0o600)); err != nil {
		return "", err
	}
	client := exec.CommandContext(ctx, c.Args[0], c.Args[1:]...)
	client.Env = append(os.Environ(), c.Env...)
	// The script adds this variable to the class path.
	client.Env = append(client.Env, "HADOOP_CLASSPATH="+filepath.Join(f.plugins, "s3", "flink-sql-gateway.jar"))
	said, err := client.CombinedOutput()
	id, _, missing := f.rest().Job(ctx)
	if err := cmp.Or(err, missing); err != nil {
		return "", fmt.Errorf("the SQL client: %w: %s", err, said)
	}
	return id, nil
}

func (f flink) checkpoint(ctx context.Context) error {
	var trigger struct {
		ID string `json:"request-id"`
	}
	route := "/jobs/" + f.job + "/checkpoints"
	if err := f.rest().Call(ctx, "POST", route, struct{}{}, &trigger); err != nil {
		return err
	}
	return harness.Poll(ctx, 10*resolution, "a checkpoint", func() (bool, error) {
		var answer struct {
			Status    struct{ ID string }
			Operation struct{ FailureCause any }
		}
		err := f.rest().Call(ctx, "GET", route+"/"+trigger.ID, nil, &answer)
		if cause := answer.Operation.FailureCause; cause != nil {
			err = fmt.Errorf("a checkpoint has failed: %.500s", fmt.Sprint(cause))
		}
		return answer.Status.ID == "COMPLETED", err
	})
}

func (flink) state(context.Context) (local, remote int64, err error) { return 0, 0, nil }
