package pipeline

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
	st "github.com/weirstream/weir/sql/storetest"
)

func TestMissingOrForbiddenTopicStopsOnlyItsTable(t *testing.T) {
	broker, _ := servertest.Kafka(t, 1, "auto.create.topics.enable=false", "allow.everyone.if.no.acl.found=true",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer")
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Address))
	st.Must(t, err)
	defer client.Close()
	admin, c := kadm.NewClient(client), newTopicWriter(t, kafkaFile(broker.Address, ""), false)
	create := func(topic string) {
		wait.Until(t, topic+" exists", func() bool {
			admin.CreateTopic(t.Context(), 1, 1, nil, topic)
			problem, err := c.writer.sink.cluster.WriteProblem(t.Context(), topic)
			return problem == "" && err == nil
		})
	}
	create("public.readable")
	for topic, user := range map[string]string{"public.readable": "User:ANONYMOUS", "public.hidden": "User:other"} {
		acl := kadm.NewACLs().Topics(topic).ResourcePatternType(kadm.ACLPatternLiteral).Allow(user).AllowHosts("*").Operations(kadm.OpRead)
		_, err = admin.CreateACLs(t.Context(), acl)
		st.Must(t, err)
	}
	create("public.good") // the broker applies the rules before this

	for _, name := range []string{"missing", "readable", "hidden", "good"} {
		c.do(name + " has *id integer, v text")
		c.do(name + " reads 1|a")
		c.do(name + " ends")
	}
	c.restore()
	stops := fmt.Sprintf("%s", c.writer.schemas.States())
	for _, want := range []string{"public.missing does not exist", "write the topic public.readable", "write the topic public.hidden"} {
		if !strings.Contains(stops, want) {
			t.Errorf("no table is stopped with %q: %s", want, stops)
		}
	}

	create("public.missing")
	for _, step := range []string{"missing reload 1", "missing reads 1|a", "missing ends", "finish"} {
		c.do(step)
	}
	st.Must(t, c.writer.repairs.Drain())
	if len(c.messages) != 2 || c.messages[0].Topic != "public.good" || c.messages[1].Topic != "public.missing" {
		t.Errorf("the messages are %+v", c.messages)
	}
}
