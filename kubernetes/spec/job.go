package spec

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/kubernetes/api"
	"github.com/weirstream/weir/web"
)

// Job is a job as the leader of a cluster prepares it.
type Job struct {
	Source web.Preparation
	// Reactive jobs take their parallelism from the number of TaskManagers.
	Reactive bool
}

// BlueGreen says when the new version of a job has caught up.
type BlueGreen struct {
	MaxPending int64
	MaxLag     time.Duration
}

// defaultMaxPending is in records. Two jobs that have both caught up differ by about one poll of a source.
const defaultMaxPending = 1000

// The main classes with which Flink starts a Python program and a pipeline file.
const pythonDriver, cdcDriver = "org.apache.flink.client.python.PythonDriver", "org.apache.flink.cdc.cli.CliFrontend"

func isPipelineFile(extension string) bool { return extension == ".yaml" || extension == ".yml" }

func (j *Job) versionedParallelism() int {
	if j.Reactive {
		return 0
	}
	return j.Source.Submission.Parallelism
}

func (p *Plan) readJob(name string, settings configuration) error {
	j := p.Spec.Job
	p.UpgradeMode, p.Suspended = cmp.Or(j.UpgradeMode, api.Stateless), j.State == "suspended"
	p.InitialSavepoint, p.AllowNonRestored = cmp.Or(j.InitialSavepointPath, p.InitialSavepoint), p.AllowNonRestored || j.AllowNonRestoredState
	p.SavepointNonce, p.CheckpointNonce, p.RedeployNonce = j.SavepointTriggerNonce, j.CheckpointTriggerNonce, j.SavepointRedeployNonce
	if j.AutoscalerResetNonce != nil {
		p.ignore("each upgrade resets the autoscaler", "spec.job.autoscalerResetNonce")
	}
	source, err := sourceOf(j)
	errs := []error{err, p.readBlueGreen(j.BlueGreen)}
	if source.Kind == web.PythonJob && j.EntryClass != "" && j.EntryClass != pythonDriver {
		p.ignore("the Python file is the program", "spec.job.entryClass")
	}
	if source.Kind == web.PipelineJob && j.BlueGreen != nil {
		errs = append(errs, errors.New("spec.job.blueGreen does not apply to a pipeline: two versions cannot share its slot and its targets"))
	}
	s := &source.Submission
	s.Parallelism, s.Settings = int(j.Parallelism), map[string]string{}
	isGo := source.Kind == web.BuiltInJob || source.Kind == web.ExecutableJob
	if !isGo {
		s.Settings[jobconfig.Name] = name
	}
	var unused []string
	for _, key := range settings.keys() {
		if isGo && p.Spec.DeploymentName == "" && key != jobconfig.RuntimeMode {
			unused = append(unused, key)
			continue
		}
		s.Settings[key] = settings.text(key)
	}
	p.ignore("a Go job sets them in its code", unused...)
	p.Job = &Job{Source: source}
	if c := p.Cluster; c != nil {
		errs = append(errs, p.fitJob(c))
	}
	return errors.Join(errs...)
}

// fitJob relates the job of a WeirDeployment to its TaskManagers.
func (p *Plan) fitJob(c *Cluster) error {
	s := &p.Job.Source.Submission
	if c.MinTaskManagers > 0 { // as in Flink, replicas take precedence
		if s.Parallelism != 0 && s.Parallelism != c.MinTaskManagers*c.Slots {
			p.ignore("the job uses all slots of spec.taskManager.replicas", "spec.job.parallelism")
		}
		s.Parallelism = c.MinTaskManagers * c.Slots
	}
	needed := c.PodsFor(max(1, s.Parallelism))
	switch {
	case c.Checkpoints == "" && (p.UpgradeMode != api.Stateless || c.Reactive):
		return errors.New("the upgrade modes savepoint and last-state, and reactive mode, need a checkpoint directory that all pods " +
			"reach: set execution.checkpointing.dir in spec.flinkConfiguration")
	case needed > c.MaxTaskManagers:
		return fmt.Errorf("a parallelism of %d needs %d TaskManagers, but spec.taskManager.maxReplicas is %d",
			s.Parallelism, needed, c.MaxTaskManagers)
	case c.Reactive:
		p.Job.Reactive, c.MinTaskManagers, c.MaxTaskManagers = true, needed, needed
	}
	return nil
}

func (p *Plan) readBlueGreen(b *api.BlueGreenSpec) (err error) {
	if b == nil {
		return nil
	}
	p.BlueGreen = &BlueGreen{MaxPending: defaultMaxPending}
	if b.MaxPendingRecords != nil {
		p.BlueGreen.MaxPending = *b.MaxPendingRecords
	}
	if p.BlueGreen.MaxPending < 0 {
		return errors.New("spec.job.blueGreen.maxPendingRecords is negative")
	}
	if p.BlueGreen.MaxLag, err = parseDuration(cmp.Or(b.MaxWatermarkLag, "5 s")); err != nil {
		return fmt.Errorf("spec.job.blueGreen.maxWatermarkLag: %w", err)
	}
	return nil
}

// sourceOf finds out what kind of job it is. It understands how Flink's examples start Python, SQL and pipeline files, where the jar
// is only a driver.
func sourceOf(j *api.JobSpec) (s web.Preparation, err error) {
	kind := ""
	if j.JarURI != "" {
		if s.Location, kind, err = locate(j.JarURI); err != nil {
			return s, err
		}
	}
	switch {
	case j.SQL != "" && (j.JarURI != "" || j.EntryClass != "" || len(j.Args) > 0):
		return s, errors.New("spec.job.sql cannot be combined with jarURI, entryClass or args")
	case j.SQL != "":
		return web.Preparation{Kind: web.SQLJob, Text: j.SQL}, nil
	case j.EntryClass == pythonDriver && kind != ".py":
		if !slices.ContainsFunc(j.Args, func(a string) bool { return slices.Contains([]string{"-py", "--python", "-pym", "--pyModule"}, a) }) {
			return s, errors.New("spec.job.args must name the Python program with -py FILE or -pym MODULE")
		}
		return web.Preparation{Kind: web.PythonJob, Arguments: j.Args}, nil
	case j.EntryClass == cdcDriver:
		files := slices.DeleteFunc(slices.Clone(j.Args), func(a string) bool { return a == "--use-mini-cluster" })
		if len(files) != 1 || !isPipelineFile(path.Ext(files[0])) {
			return s, errors.New("spec.job.args must be the path of a pipeline file; Flink CDC's other options are not supported")
		}
		return web.Preparation{Kind: web.PipelineJob, Location: files[0]}, nil
	case isPipelineFile(kind) && (j.EntryClass != "" || len(j.Args) > 0):
		return s, errors.New("a pipeline file takes neither spec.job.entryClass nor args")
	case isPipelineFile(kind):
		s.Kind = web.PipelineJob
		return s, nil
	case kind == ".jar" && len(j.Args) == 1 && path.Ext(j.Args[0]) == ".sql" && strings.Contains(path.Base(s.Location), "sql-runner"):
		return web.Preparation{Kind: web.SQLJob, Location: j.Args[0]}, nil
	case kind == ".jar":
		s.Kind, s.Submission.Program, s.Arguments = web.ExecutableJob, j.EntryClass, j.Args
		return s, nil
	case kind == ".py":
		s.Kind, s.Arguments = web.PythonJob, j.Args
		return s, nil
	case kind == ".sql" && (j.EntryClass != "" || len(j.Args) > 0):
		return s, errors.New("a .sql file takes neither spec.job.entryClass nor args")
	case kind == ".sql":
		s.Kind = web.SQLJob
		return s, nil
	case j.JarURI != "":
		s.Kind = web.ExecutableJob
	case j.EntryClass != "":
		s.Kind = web.BuiltInJob
	default:
		return s, errors.New("spec.job needs sql, jarURI or entryClass")
	}
	s.Submission.Program = j.EntryClass
	s.Submission.Params, err = parameters(j.Args)
	return s, err
}

// locate translates a jarURI, and returns the extension of its file.
func locate(uri string) (location, extension string, err error) {
	u, err := url.Parse(uri)
	switch {
	case err != nil:
	case (u.Scheme == "http" || u.Scheme == "https") && u.Host != "":
		return uri, path.Ext(u.Path), nil
	case (u.Scheme == "local" || u.Scheme == "file" || u.Scheme == "") && u.Host == "" && path.IsAbs(u.Path):
		return u.Path, path.Ext(u.Path), nil
	}
	return "", "", errors.New("spec.job.jarURI must be local:///path, or an http or https URL: fetch other files with an init container")
}

// parameters reads arguments as Flink's ParameterTool does, and also name=value.
func parameters(args []string) (map[string]string, error) {
	params := map[string]string{}
	for i := 0; i < len(args); i++ {
		option, dashed := strings.CutPrefix(args[i], "--")
		name, value, joined := strings.Cut(option, "=")
		switch {
		case name == "" || !dashed && !joined:
			return nil, fmt.Errorf("spec.job.args[%d]: the parameters of a Go job have names: write --name value or name=value", i)
		case strings.Contains(name, " "):
			return nil, fmt.Errorf("spec.job.args[%d] has a space in a parameter's name: make the name and the value two items", i)
		case joined:
		case i+1 < len(args) && !strings.HasPrefix(args[i+1], "--"):
			i++
			value = args[i]
		default:
			value = "true"
		}
		if _, twice := params[name]; twice {
			return nil, fmt.Errorf("spec.job.args: %s is given twice", name)
		}
		params[name] = value
	}
	return params, nil
}
