package kafka_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/connectors/kafka/embedded"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

func admin(t testing.TB, c kafka.Cluster) *kadm.Client {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Brokers...))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return kadm.NewClient(client)
}

// The group has the offsets of the last checkpoint, and another source goes on from there.
func TestGroup(t *testing.T) {
	cluster := broker(t, embedded.Config{Partitions: 1})
	write(t, cluster, "in", "1", "2", "3")
	config := kafka.SourceConfig[int]{Cluster: cluster, Topics: []string{"in"}, Format: format.JSON[int](), Group: "watched", To: kafka.Latest()}
	job := stream.NewJob("read")
	got := memory.Collect[int]()
	numbers := stream.From(job, kafka.Source(config), stream.NoWatermarks[int]())
	numbers.To(got)
	run(t, job)
	offsets, err := admin(t, cluster).FetchOffsets(t.Context(), "watched")
	if at, _ := offsets.Lookup("in", 0); err != nil || at.At != 3 {
		t.Errorf("the group is at %d, want 3; %v", at.At, err)
	}
	write(t, cluster, "in", "4")
	config.From = kafka.Committed("watched", kafka.Earliest())
	if got, err := connectortest.ReadAll(kafka.Source(config)); err != nil || fmt.Sprint(got.Values()) != "[4]" {
		t.Errorf("from the group's offsets: %v, %v", got.Values(), err)
	}
}

func TestMissingMessages(t *testing.T) {
	cluster := broker(t, embedded.Config{Partitions: 1})
	write(t, cluster, "in", "1", "2", "3", "4", "5")
	var cut kadm.Offsets
	cut.AddOffset("in", 0, 3, -1)
	if _, err := admin(t, cluster).DeleteRecords(t.Context(), cut); err != nil {
		t.Fatal(err)
	}
	from := kafka.Offsets(map[string]map[int32]int64{"in": {0: 1}}, kafka.Earliest())
	config := kafka.SourceConfig[int]{Cluster: cluster, Topics: []string{"in"}, Format: format.JSON[int](), From: from, To: kafka.Latest()}
	if got, err := connectortest.ReadAll(kafka.Source(config)); err == nil || !strings.Contains(err.Error(), "messages from offset 1 on were deleted") {
		t.Errorf("without Reset: %v, %v", got.Values(), err)
	}
	config.Reset = kafka.Earliest()
	got, err := connectortest.ReadAll(kafka.Source(config))
	if fmt.Sprint(got.Values()) != "[4 5]" || err != nil {
		t.Errorf("with Reset: %v, %v", got.Values(), err)
	}
	config.Reset = kafka.Latest()
	if got, err := connectortest.ReadAll(kafka.Source(config)); len(got.Values()) > 0 || err != nil {
		t.Errorf("with the latest: %v, %v", got.Values(), err)
	}
}

// An offset that a partition has not come to is no empty input either.
func TestOffsetBehindEnd(t *testing.T) {
	cluster := broker(t, embedded.Config{Partitions: 1})
	write(t, cluster, "in", "1", "2")
	config := kafka.SourceConfig[int]{
		Cluster: cluster, Topics: []string{"in"}, Format: format.JSON[int](), From: kafka.Offsets(map[string]map[int32]int64{"in": {0: 7}}, kafka.None()), To: kafka.Latest(),
	}
	if _, err := connectortest.ReadAll(kafka.Source(config)); err == nil || !strings.Contains(err.Error(),
		"in-0 is to be read from offset 7, but ends at 2") {
		t.Errorf("without Reset: %v", err)
	}
	job := stream.NewJob("read")
	stream.From(job, kafka.Source(config), stream.NoWatermarks[int]()).To(memory.Collect[int]())
	if _, err := local.Run(t.Context(), job, local.Config{CheckpointInterval: time.Second}); err == nil || !strings.Contains(err.Error(),
		"but ends at 2") {
		t.Errorf("the job ends with %v", err)
	}
	for reset, want := range map[string]kafka.Position{"[1 2]": kafka.Earliest(), "[]": kafka.Latest()} {
		config.Reset = want
		if got, err := connectortest.ReadAll(kafka.Source(config)); fmt.Sprint(got.Values()) != reset || err != nil {
			t.Errorf("%v, %v; want %s", got.Values(), err, reset)
		}
	}
	config.From = kafka.Committed("nobody", kafka.None())
	if _, err := connectortest.ReadAll(kafka.Source(config)); err == nil || !strings.Contains(err.Error(), "has no start offset") {
		t.Errorf("without a committed offset: %v", err)
	}
}
