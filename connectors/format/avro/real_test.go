package avro_test

import (
	"bytes"
	"os"
	"os/exec"
	"regexp"
	"testing"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/format/avro"
	"github.com/weirstream/weir/internal/testing/servertest"
)

// confluent reads a message with Confluent's own client, and answers with one of a newer schema.
const confluent = `
import sys
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.serialization import SerializationContext
client, where = SchemaRegistryClient({"url": sys.argv[1]}), SerializationContext("counts", "value")
n = AvroDeserializer(client)(sys.stdin.buffer.read(), where)["N"]
newer = '{"type":"record","name":"count","fields":[{"name":"by","type":"string","default":""},{"name":"N","type":"long"}]}'
sys.stdout.buffer.write(AvroSerializer(client, newer)({"by": "python", "N": n + 1}, where))
`

func TestRealRegistry(t *testing.T) {
	server, url := servertest.Registry(t)
	r := avro.Registry{URL: []string{url}}
	avro.CheckRegistry(t, r)

	type count struct{ N int64 }
	counts := avro.Registered[count](r, "counts-value")
	encode, _ := counts.Encoder()
	decode, _ := counts.Decoder()
	ours, err := encode(nil, &count{7})
	if err != nil {
		t.Fatal(err)
	}
	python := exec.CommandContext(t.Context(), os.Getenv("WEIR_TEST_PYTHON"), "-c", confluent, url)
	python.Stdin, python.Stderr = bytes.NewReader(ours), t.Output()
	theirs, err := python.Output()
	var got count
	if _, failed := decode(theirs, &got); err != nil || failed != nil || got.N != 8 {
		t.Errorf("from Confluent's client: %v, %v, %v", got, err, failed)
	}

	client, _ := sr.NewClient(sr.URLs(url))
	if err := client.SetCompatibility(t.Context(), sr.SetCompatibility{Level: sr.CompatBackward}, "counts-value")[0].Err; err != nil {
		t.Fatal(err)
	}
	type other struct{ N string }
	incompatible, _ := avro.Registered[other](r, "counts-value").Encoder()
	_, err = incompatible(nil, &other{})
	if err == nil || format.IsUnavailable(err) || !regexp.MustCompile(`subject has: .*"long".*\nwritten with: .*"string"`).MatchString(err.Error()) {
		t.Errorf("an incompatible schema: %v", err)
	}

	server.Kill()
	if _, err := decode(theirs, &got); err != nil {
		t.Errorf("a known schema needs the registry: %v", err)
	}
	if _, err := decode(ours, &got); !format.IsUnavailable(err) {
		t.Errorf("a new schema without the registry: %v", err)
	}
}
