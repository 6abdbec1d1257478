package table

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/sql/infer"
)

func init() { infer.Register("kafka", sampleTopic) }

func sampleTopic(ctx context.Context, options map[string]string, records int) (*infer.Table, error) {
	if name := cmp.Or(options["format"], options["value.format"], "json"); name != "json" && name != "debezium-json" {
		return nil, fmt.Errorf("a topic is sampled as JSON, not as '%s'", name)
	}
	properties := map[string]string{}
	for key, value := range options {
		if name, ok := strings.CutPrefix(key, "properties."); ok {
			properties[name] = value
		}
	}
	cluster, err := kafka.ClusterOf(properties)
	if err != nil {
		return nil, err
	}
	topic := options["topic"]
	values, err := cluster.Sample(ctx, topic, records)
	if err != nil || len(values) == 0 {
		return nil, cmp.Or(err, fmt.Errorf("the topic %s has no messages to sample", topic))
	}
	sample, rawType := infer.Sample{Format: options["format"]}, "STRING"
	for _, value := range values {
		id, payload, framed := format.CutRegistryHeader(value)
		if framed && !json.Valid(payload) {
			return nil, fmt.Errorf("the messages of %s name the schema %d of a registry; CREATE CATALOG with 'type' = 'kafka' reads them", topic, id)
		}
		if sample.AddJSON(payload); !utf8.Valid(value) {
			rawType = "BYTES"
		}
	}
	if sample.Records > 0 || options["format"] != "" {
		return sample.Table("json")
	}
	return &infer.Table{
		Columns: []infer.Column{{Name: valueColumn, Type: rawType}}, Options: map[string]string{"format": "raw"},
		Notes: []string{"No sampled message is a JSON object."},
	}, nil
}
