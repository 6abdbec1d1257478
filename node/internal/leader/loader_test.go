package leader

import (
	"testing"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/node/internal/host"
	"github.com/weirstream/weir/node/registry"
)

// A new leader fails a running job whose fingerprint has changed. These are from a node of release 0.5.
func TestPipelinesKeepTheirFingerprints(t *testing.T) {
	const source = `{"source": {"type": "postgres", "hostname": "127.0.0.1", "username": "u", "password": "p", "tables": "db.public.t",
		"slot.name": "s"}, "sink": {"type": `
	for want, sink := range map[string]string{
		"0c4154622e843f96": `"kafka", "properties.bootstrap.servers": "127.0.0.1:1"`,
		"febf1c0de83166cb": `"iceberg", "catalog.properties.type": "hadoop", "catalog.properties.warehouse": "/lake"`,
		"975aa762d50bdbae": `"jdbc", "url": "jdbc:postgresql://127.0.0.1:1/x"`,
		"69e6168b93396f56": `"clickhouse", "url": "http://127.0.0.1:1"`,
		"f4a656c4318edf63": `"elasticsearch", "hosts": "http://127.0.0.1:1"`,
		"33b0d07efb5da3eb": `"values"`,
	} {
		params := []actors.Param{{Name: registry.PipelineDefinition, Value: source + sink + "}}"}}
		g, err := host.Graph(nil, actors.Code{Job: registry.Pipeline, Params: params, Parallelism: 2})
		if err != nil {
			t.Fatal(err)
		} else if g.Fingerprint != want {
			t.Errorf("%s: the fingerprint is %s, and was %s", sink, g.Fingerprint, want)
		}
	}
}
