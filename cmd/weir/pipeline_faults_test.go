//go:build linux

package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/web"
)

// createCounters creates tables with two rows. The function that it returns updates all rows, and inserts one into each table.
func (s *pipelineScene) createCounters(tables ...string) (change func()) {
	each := func(statements string) {
		var all []string
		for _, table := range tables {
			all = append(all, strings.ReplaceAll(statements, "@", table))
		}
		s.sql(strings.Join(all, ";"))
	}
	each("CREATE TABLE @ (id serial PRIMARY KEY, n int, note text); ALTER TABLE @ REPLICA IDENTITY FULL; INSERT INTO @ (n) VALUES (0), (0)")
	return func() { each("UPDATE @ SET n = n + 1; INSERT INTO @ (n) VALUES (0)") }
}

// lockTargets locks tables of the database copy.
func (s *pipelineScene) lockTargets(tables string) (unlock func()) {
	s.background(s.env, "psql copy -c 'BEGIN; LOCK "+tables+"; SELECT pg_sleep(3600)'")
	s.until(`psql -Atc "SELECT 'locked' FROM pg_stat_activity WHERE wait_event = 'PgSleep'"`, "locked")
	return func() {
		s.sql("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")
	}
}

// Two targets are locked while each of three nodes is killed. One has no key, so it would show a step that is applied twice.
func TestPipelineOnClusterPostponesTargets(t *testing.T) {
	s := newPostgresUser(t)
	change := s.createCounters("keyed", "keyless", "free")
	s.sql("ALTER TABLE keyless DROP CONSTRAINT keyless_pkey")
	s.writePipeline(s.postgresSource(), s.postgresSink(), "evolve", "")
	equal := func(tables ...string) {
		t.Helper()
		for _, table := range tables {
			s.patiently(table+" is current", func() error {
				_, status := s.try(fmt.Sprintf(`q='TABLE %s ORDER BY id'; [ "$(psql -Atc "$q")" = "$(psql copy -Atc "$q")" ]`, table))
				return unless(status == 0)
			})
		}
	}
	restart := s.startCluster()
	s.shell("weir run pipeline.yaml --detached -D execution.checkpointing.interval=1s")
	equal("keyed", "keyless", "free")
	unlock := s.lockTargets("keyed, keyless")
	change()
	s.sql("ALTER TABLE keyed ADD added int DEFAULT 7")
	equal("free")
	for node := range 3 {
		restart(node, change)
		equal("free")
	}
	s.awaitDelivery("both tables are reported", func(d web.Delivery) bool {
		return strings.Contains(d.SinkError, "public.keyed") && strings.Contains(d.SinkError, "public.keyless")
	})
	unlock()
	equal("keyed", "keyless")

	for i, command := range []string{"weir run pipeline.yaml --replace bank", "weir stop bank"} {
		unlock = s.lockTargets("keyless IN SHARE MODE")
		change()
		equal("free")
		waiting, output := s.background(s.env, fmt.Sprint(command, " &> output", i)), fmt.Sprint("cat output", i)
		s.until(output, "weir cancel")
		s.shows(s.shell(output), "cannot stop until", "public.keyless", "lock timeout")
		unlock()
		if err := waiting.Wait(); err != nil {
			t.Fatalf("%s: %v\n%s", command, err, s.shell(output))
		}
		equal("keyed", "keyless")
	}
}

// awaitStop waits until the status shows a stopped table with the parts of a reason, and no other.
func (s *pipelineScene) awaitStop(table string, reason ...string) {
	s.t.Helper()
	var out string
	s.patiently(table+" is stopped", func() error {
		out, _ = s.try("weir pipeline status bank 2>&1")
		return unless(strings.Contains(out, "public."+table+" is stopped"))
	})
	s.shows(out, append(reason, "stopped tables: 1 of")...)
}

// The writers are on three nodes. One of them finds the dropped table, and the committer the missing manifests.
func TestPipelineOnClusterStopsBrokenIcebergTables(t *testing.T) {
	s := newPostgresUser(t)
	change := s.createCounters("broken", "free")
	s.writePipeline(s.postgresSource(), "type: iceberg, catalog.properties.type: hadoop, catalog.properties.warehouse: "+s.dir+"/lake",
		"evolve", "")
	s.startCluster()
	s.shell("weir run pipeline.yaml --detached --parallelism 3 -D execution.checkpointing.interval=1s")
	s.verified()
	for _, c := range []struct{ damage, reason, repair string }{
		{"rm -r lake/public/broken", "it was dropped", "true"},
		{"mv lake/public/broken/metadata/*.avro .", "repair the table", "mv *.avro lake/public/broken/metadata"},
	} {
		change()
		s.verified()
		s.shell(c.damage)
		change()
		s.awaitStop("broken", c.reason)
		change()
		s.shell("weir verify bank public.free && " + c.repair + " && weir pipeline reload bank public.broken")
		s.verified()
	}
}

// awaitSum waits until the committed messages of a table of createCounters add up to it. With duplicates, only the last of each key counts.
func (s *pipelineScene) awaitSum(broker, table string, duplicates bool) {
	s.t.Helper()
	s.patiently("the topic adds up to "+table, func() error {
		type row struct{ ID, N int }
		out, _ := s.try(fmt.Sprintf("kcat -b %s -C -e -q -X isolation.level=read_committed -t public.%s", broker, table))
		sum := map[row]int{}
		for line := range strings.Lines(out) {
			var m struct{ Before, After row }
			if err := json.Unmarshal([]byte(line), &m); err != nil {
				return err
			}
			sum[m.Before]--
			maps.DeleteFunc(sum, func(r row, _ int) bool { return duplicates && r.ID == m.After.ID })
			sum[m.After]++
		}
		for line := range strings.Lines(s.shell("psql -At -F ' ' -c 'SELECT id, n FROM " + table + "'")) {
			var r row
			fmt.Sscan(line, &r.ID, &r.N)
			sum[r]--
		}
		maps.DeleteFunc(sum, func(r row, n int) bool { return r.ID == 0 || n == 0 })
		if len(sum) > 0 {
			return fmt.Errorf("it is off by %v", sum)
		}
		return nil
	})
}

// The refused topic is the first of each transaction, so it has the transaction's mark.
func TestPipelineStopsTablesOfRefusedTopics(t *testing.T) {
	for _, c := range [][2]string{{"exactly-once", "false"}, {"exactly-once", "true"}, {"at-least-once", "false"}} {
		t.Run(c[0]+" auto-create "+c[1], func(t *testing.T) { refuseTopic(t, c[0], c[1]) })
	}
}

func refuseTopic(t *testing.T, guarantee, createsTopics string) {
	s := newPostgresUser(t)
	broker, _ := servertest.Kafka(t, 1, "auto.create.topics.enable="+createsTopics, "allow.everyone.if.no.acl.found=true",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer")
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Address))
	must(client, err)
	defer client.Close()
	const topic = "public.broken"
	admin, ctx := kadm.NewClient(client), t.Context()
	create := func() { must(admin.CreateTopics(ctx, 1, 1, nil, topic, "public.free")) }
	limit := func(bytes string) {
		must(admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Name: "max.message.bytes", Value: &bytes}}, topic))
	}
	acl := kadm.NewACLs().Topics(topic).ResourcePatternType(kadm.ACLPatternLiteral).Allow("User:other").AllowHosts("*").Operations(kadm.OpAll)
	create()
	change, duplicates := s.createCounters("broken", "free"), guarantee != "exactly-once"
	s.writePipeline(s.postgresSource(),
		fmt.Sprintf("type: kafka, properties.bootstrap.servers: '%s', sink.delivery-guarantee: %s", broker.Address, guarantee), "evolve", "")
	s.startQuickNode()
	s.shell("weir run pipeline.yaml --detached")
	s.awaitSum(broker.Address, "broken", duplicates)
	for _, c := range []struct {
		reason         string
		damage, repair func()
	}{
		{"was deleted", func() { must(admin.DeleteTopic(ctx, topic)) }, create},
		{"grant the right Write", func() { must(admin.CreateACLs(ctx, acl)) }, func() { must(admin.DeleteACLs(ctx, acl)) }},
		{"the topic's limit of 2000", func() { limit("2000") }, func() { limit("1000000") }},
	} {
		change()
		s.awaitSum(broker.Address, "broken", duplicates)
		const writes = "UPDATE broken SET n = n + 1, note = repeat('x', 1500) WHERE id = 1; UPDATE free SET n = n + 1 WHERE id = 1"
		writer := s.background(s.env, fmt.Sprintf("pgbench -n -R 20 -T 3600 -f <(echo %q)", writes))
		s.sql("SELECT pg_sleep(1)") // so that the last checkpoint has a transaction
		c.damage()
		s.awaitStop("broken", c.reason, "not logged from here on")
		writer.Process.Kill()
		c.repair()
		change()
		s.awaitSum(broker.Address, "free", duplicates)
		s.shell("weir pipeline reload bank public.broken")
		s.awaitSum(broker.Address, "broken", false)
	}
	var job struct{ Restarts int }
	must(nil, json.Unmarshal([]byte(s.shell("weir info bank --json")), &job))
	t.Logf("%d restarts", job.Restarts)
}
