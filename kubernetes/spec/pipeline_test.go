package spec

import (
	"testing"

	"github.com/weirstream/weir/kubernetes/api"
	"github.com/weirstream/weir/web"
)

func TestPipelineFiles(t *testing.T) {
	const jar = "local:///opt/flink/lib/flink-cdc-dist-3.5.0.jar"
	for _, c := range []struct {
		job      api.JobSpec
		location string // empty if it is refused
	}{
		{api.JobSpec{JarURI: "local:///conf/p.yaml"}, "/conf/p.yaml"},
		{api.JobSpec{JarURI: "https://files/p.yml"}, "https://files/p.yml"},
		{api.JobSpec{JarURI: jar, EntryClass: cdcDriver, Args: []string{"--use-mini-cluster", "/conf/p.yaml"}}, "/conf/p.yaml"},
		{api.JobSpec{JarURI: jar, EntryClass: cdcDriver, Args: []string{"--jar", "udf.jar", "/conf/p.yaml"}}, ""},
		{api.JobSpec{JarURI: "local:///conf/p.yaml", Args: []string{"a=b"}}, ""},
	} {
		s, err := sourceOf(&c.job)
		if (err != nil) != (c.location == "") || err == nil && (s.Kind != web.PipelineJob || s.Location != c.location) {
			t.Errorf("%+v gives %+v, %v", c.job, s, err)
		}
	}
}
