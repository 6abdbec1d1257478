package registry

import (
	"github.com/weirstream/weir/jars"
	"github.com/weirstream/weir/stream"
)

// Jar is the name of the built-in job that runs the DataStream job of a Flink jar.
const Jar = jars.JobName

// JarPlan is the parameter of that job that holds the result of jars.Job.Plan.
const JarPlan = "plan"

func jarJob() Job {
	return Job{
		Name: Jar, Doc: "the DataStream job of a Flink jar", Prints: true,
		Params: []Param{{Name: JarPlan, Doc: "vertices, edges and uploaded files, as JSON"}, {Name: "name", Default: Jar, Doc: "the job's name"}},
		Build:  func(p map[string]string) (*stream.Job, error) { return jars.Build(p[JarPlan]) },
	}
}

// JarFiles returns the digests of the uploaded files that the job Jar needs with these parameters.
func JarFiles(params map[string]string) []string { return jars.Digests(params[JarPlan]) }

// JarParams returns the parameters with which the job Jar runs a job of a jar.
func JarParams(job jars.Job) map[string]string {
	return map[string]string{JarPlan: job.Plan, "name": job.Name}
}
