package pipeline

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
	st "github.com/weirstream/weir/sql/storetest"
)

// try takes some steps, and returns the error that would fail the job.
func (c *correctedTopic) try(steps string) (err error) {
	c.failure = &err
	defer func() { c.failure = nil }()
	for step := range strings.SplitSeq(steps, "; ") {
		c.do(step)
	}
	if err != nil {
		return err
	}
	return c.writer.restartable(c.writer.repairs.Drain())
}

func (c *correctedTopic) stops() string { return fmt.Sprintf("%s", c.writer.schemas.Stops.States()) }

func (c *correctedTopic) wantRestart(steps, reason string) {
	c.t.Helper()
	err := c.try(steps)
	if !strings.Contains(fmt.Sprint(err), reason) || connectors.IsPermanent(err) || c.stops() != "[]" {
		c.t.Errorf("after %.50q the error is %v, and the stops are %s", steps, err, c.stops())
	}
}

const twoWrittenTables = "a has *id integer, v text; b has *id integer, v text; a + 1|a; b + 1|a"

func TestOutagesOfRights(t *testing.T) {
	broker, _ := servertest.Kafka(t, 1, "allow.everyone.if.no.acl.found=true", "auto.create.topics.enable=true",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer")
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Address))
	st.Must(t, err)
	defer client.Close()
	open := func() *correctedTopic { return newTopicWriter(t, kafkaFile(broker.Address, ""), false) }
	admin, c, running := kadm.NewClient(client), open(), open()
	allow := func(on *kadm.ACLBuilder, ops ...kadm.ACLOperation) { // the first rule for a resource forbids all else
		on.ResourcePatternType(kadm.ACLPatternLiteral).Allow("User:ANONYMOUS").AllowHosts("*").Operations(ops...)
		_, err := admin.CreateACLs(t.Context(), on)
		st.Must(t, err)
	}
	await := func(topic string, writable bool) {
		wait.Until(t, "the broker has applied the rules", func() bool {
			access, err := c.writer.sink.cluster.WriteAccess(t.Context(), topic, false)
			return err == nil && (access.Problem == "") == writable
		})
	}
	st.Must(t, c.try(twoWrittenTables))
	st.Must(t, running.try(twoWrittenTables))
	_, err = admin.CreateTopics(t.Context(), 1, 1, map[string]*string{"max.message.bytes": new("100")}, "public.withheld")
	st.Must(t, err)
	allow(kadm.NewACLs().Topics("public.withheld", "public.absent"), kadm.OpWrite)
	allow(kadm.NewACLs().Clusters(), kadm.OpAlter, kadm.OpClusterAction, kadm.OpIdempotentWrite)
	allow(kadm.NewACLs().Topics("public.a", "public.b"), kadm.OpRead)
	await("public.b", false)
	running.wantRestart("a + 2|b", "the next attempt checks")
	c.wantRestart("restore; a + 2|b", "No other topic")
	c.wantRestart("restore; b reload; b + 2|b", "No other topic")

	allow(kadm.NewACLs().Topics("public.b"), kadm.OpAll)
	await("public.b", true)
	st.Must(t, c.try("restore; a + 2|b; b + 2|b; a reload; a + 2|b"))
	st.Has(t, c.stops(), "may not write the topic public.a")

	for _, name := range []string{"withheld", "absent"} {
		if err := open().try(name + " has *id integer, v text; " + name + " + 1|a"); !connectors.IsPermanent(err) {
			t.Errorf("the topic that is %s gives %v", name, err)
		}
	}
}

// No real broker lags on request.
func TestAbsenceIsConfirmed(t *testing.T) {
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.ClusterID("c"), kfake.SeedTopics(1, "public.a", "public.b"))
	st.Must(t, err)
	t.Cleanup(broker.Close)
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.ListenAddrs()...))
	st.Must(t, err)
	defer client.Close()
	current, err := kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), client)
	st.Must(t, err)
	var lagging atomic.Int64 // how many answers lack all topics
	var starting atomic.Bool
	broker.ControlKey(int16(kmsg.Metadata), func(r kmsg.Request) (kmsg.Response, error, bool) {
		broker.KeepControl()
		reply := r.ResponseKind().(*kmsg.MetadataResponse)
		reply.ClusterID = current.ClusterID
		if !starting.Load() {
			reply.Brokers = current.Brokers
		}
		for _, asked := range r.(*kmsg.MetadataRequest).Topics {
			topic := kmsg.NewMetadataResponseTopic()
			topic.Topic, topic.ErrorCode = asked.Topic, kerr.UnknownTopicOrPartition.Code
			reply.Topics = append(reply.Topics, topic)
		}
		return reply, nil, reply.Topics != nil && lagging.Add(-1) >= 0
	})
	c := newTopicWriter(t, kafkaFile(broker.ListenAddrs()[0], ""), false)
	st.Must(t, c.try(twoWrittenTables))
	for _, steps := range []string{"review", "restore; a + 2|b"} {
		lagging.Store(3)
		st.Must(t, c.try(steps))
	}
	lagging.Store(1 << 30)
	c.wantRestart("restore; a + 3|c", "No other topic")
	starting.Store(true)
	c.wantRestart("restore; a + 3|c", "describing the topic")

	lagging.Store(0)
	st.Must(t, c.writer.sink.cluster.DeleteTopic(t.Context(), "public.a"))
	st.Must(t, c.try("restore; b + 2|b; review"))
	st.Has(t, c.stops(), "public.a was deleted")
	st.Must(t, c.writer.sink.cluster.CreateTopic(t.Context(), kafka.Topic{Name: "public.a"}))
	st.Must(t, c.try("a reload 1; a reads 1|a; a ends; finish"))
	if c.stops() != "[]" {
		t.Errorf("after a new copy the stops are %s", c.stops())
	}
}
