package pipeline

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/pipeline/target"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/internal/secretref"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/stream"
)

// Pipeline is a valid pipeline file.
type Pipeline struct {
	// Name and Parallelism are those of the section "pipeline". Parallelism is the job's default, which the caller applies.
	Name        string
	Parallelism int

	fileName   string
	file       file
	references []string // to secrets, as the text spells them
	reloads    []database.Recopy
	resync     string // the mode of Resync, or empty
	deferred   bool
}

// CommitsAtCheckpoints reports whether changes appear in the targets only with checkpoints.
func (p *Pipeline) CommitsAtCheckpoints() bool { return p.deferred }

// Parse reads and validates a pipeline file, without connecting to anything. name is for errors, which have line numbers.
func Parse(name, text string) (*Pipeline, error) {
	f, err := parseFile(name, text)
	if err != nil {
		return nil, err
	}
	p := &Pipeline{fileName: name, file: f, references: secret.References(text)}
	d, err := p.define(func(string) (string, error) { return secretref.Placeholder, nil })
	if err != nil {
		return nil, err
	}
	p.Name, p.Parallelism = d.name, d.parallelism
	topic, isKafka := d.sink.(*kafkaSink)
	p.deferred = d.keepsTables() || isKafka && topic.exactlyOnce
	return p, nil
}

// JSON returns the pipeline in a form that Parse reads. Unlike in YAML, the secrets in it are found and masked wherever it is shown.
func (p *Pipeline) JSON() string {
	f := p.file
	all := map[string]any{
		"source": f.source.values(), "sink": f.sink.values(), "route": valuesOf(f.routes), "transform": valuesOf(f.transforms),
		"pipeline": f.pipeline.values(),
	}
	var out strings.Builder
	e := json.NewEncoder(&out)
	e.SetEscapeHTML(false)
	e.SetIndent("", " ")
	_ = e.Encode(all) // strings can always be encoded
	return out.String()
}

// JobName is the name of every pipeline's job, so that a renamed pipeline finds its checkpoints.
const JobName = "cdc-pipeline"

// Job resolves the pipeline's references to secrets, and returns its job.
func (p *Pipeline) Job() (*stream.Job, error) {
	d, err := p.define(secretref.Resolve)
	if err != nil {
		return nil, err
	}
	d.capture.Recopies = func() []database.Recopy { return append(d.renames.list(), p.reloads...) }
	job, uid := stream.NewJob(JobName), d.options.UID
	events := stream.FromStrict(job, d.events(), stream.NoWatermarks[database.Event](),
		replica.Single, stream.UID(uid+"source"), stream.Name(d.sourceName))
	inputs := []stream.OperatorInput{stream.AsOperatorInput(events, nil)}
	batches := stream.AddOperator[replica.Batch]("convert", inputs, func(n *jobgraph.Node) {
		n.New = func() operators.Operator { return &converter{definition: d} }
		n.Text = batchText
	}, replica.Single, stream.UID(uid+"route"), stream.Name("Transform and route"))
	d.sink.add(batches.WithCodec(replica.Codec{}), d.options)
	return job, nil
}

// definition is a parsed pipeline file.
type definition struct {
	settings
	source
	router
	transforms []transformRule
	sink       sink
	kind       target.Kind // of the sink
	options    replica.Options
	renames    renames
	resync     string
}

func (p *Pipeline) define(resolve func(reference string) (string, error)) (*definition, error) {
	var m mistakes
	r := sectionReader{&m, func(key, value string) (string, error) {
		return secretref.Expand(key, value, func(reference string) (string, error) {
			if !slices.Contains(p.references, reference) { // a cluster has authorized only those
				return "", fmt.Errorf("write the reference %s without escapes", reference)
			}
			return resolve(reference)
		})
	}}
	d := &definition{}
	r.read(p.file.pipeline, d.readPipeline)
	r.read(p.file.source, d.readSource)
	d.options.Bounded = d.capture.SnapshotOnly
	d.checkRuntimeMode(p.file.pipeline)
	r.read(p.file.sink, d.readSink)
	for _, rule := range p.file.routes {
		r.read(rule, d.readRoute)
	}
	for _, rule := range p.file.transforms {
		r.read(rule, d.readTransform)
	}
	d.resync, d.capture.RenewsSlot, d.capture.LostAdvice = p.resync, p.resync != "", resyncAdvice
	return d, m.err(p.fileName)
}
