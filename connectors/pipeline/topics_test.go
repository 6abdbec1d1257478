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
			access, err := c.writer.sink.cluster.WriteAccess(t.Context(), topic, false)
			return access.Problem == "" && err == nil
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

	for _, snapshots := range []bool{true, false} {
		c = newTopicWriter(t, kafkaFile(broker.Address, ""), false)
		c.writer.sink.options.Snapshots = snapshots
		arrives := map[bool]string{true: "good becomes next", false: "next has *id integer, v text"}[snapshots]
		c.wantRestart("good has *id integer, v text; good + 1|a; "+arrives+"; next + 2|b", "public.next does not exist")
	}
}

func TestTopicStopsTable(t *testing.T) {
	large := strings.Repeat("x", 3000)
	for name, c := range map[string]struct{ keys, steps, reason string }{
		"a large message":        {steps: "limit 2000; restore; t + 2|" + large, reason: "the topic's limit of 2000"},
		"a raised limit":         {steps: "limit 2000; restore; t + 3|c; limit 9000; t + 2|" + large},
		"compression":            {keys: "properties.compression.type: gzip", steps: "limit 2000; restore; t + 2|" + large},
		"the producer's limit":   {keys: "properties.max.request.size: 2000", steps: "t + 2|" + large, reason: "the producer's limit of 2000"},
		"a large correction":     {steps: "limit 2000; t reload; t reads 1|" + large + "; t ends; finish", reason: "the topic's limit"},
		"created again":          {steps: "recreate; review", reason: "was deleted"},
		"while the job was down": {steps: "recreate; restore; t + 2|b", reason: "was deleted"},
		"while it is read back": {
			steps: "t reload; t reads 1|x; t ends; all consistent; advance; recreate; restore; review; finish", reason: "was deleted",
		},
	} {
		t.Run(name, func(t *testing.T) {
			topic := newCorrectedTopic(t, c.keys, false)
			run := func(steps string) (stops string) {
				for step := range strings.SplitSeq(steps, "; ") {
					topic.do(step)
				}
				topic.restore()
				return fmt.Sprintf("%s", topic.writer.schemas.Stops.States())
			}
			stops := run("t has *id integer, v text; t reads 1|a; t ends; " + c.steps)
			if !strings.Contains(stops, c.reason) || strings.Contains(stops, "not logged from here on") != (c.reason != "") {
				t.Fatalf("the stops are %s", stops)
			} else if c.reason == "" {
				return
			}
			stops = run("t reload 1; t reads 1|z; t ends; finish; review")
			if _, last := rowsOfMessage(t, topic.messages[len(topic.messages)-1].Value); stops != "[]" || last != "1z" {
				t.Errorf("after a new copy the stops are %s, and the last row is %s", stops, last)
			}
		})
	}
}

func TestLargeUpdateOfKeyDeletesNothing(t *testing.T) {
	c := newCorrectedTopic(t, "properties.max.request.size: 2000", false)
	st.Must(t, c.try("t has *id integer, v text; t + 1|a; t ~ 1|a -> 2|"+strings.Repeat("x", 3000)))
	if len(c.messages) != 1 || !strings.Contains(c.stops(), "limit of 2000") {
		t.Errorf("there are %d messages, and the stops are %s", len(c.messages), c.stops())
	}
}
