package iceberg_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/iceberg"
)

const rewriteKey, expireKey = "flink-maintenance.rewrite.", "flink-maintenance.expire-snapshots."

// compacting returns the properties for a compaction after each commit, and further keys and values.
func compacting(more ...string) map[string]string {
	p := map[string]string{iceberg.RewriteProperty: "true", rewriteKey + "schedule.commit-count": "1", rewriteKey + "min-input-files": "2"}
	for pair := range slices.Chunk(more, 2) {
		p[pair[0]] = pair[1]
	}
	return p
}

// expiring keeps only the newest snapshot.
var expiring = []string{
	iceberg.ExpireProperty, "true", expireKey + "schedule.commit-count", "1", expireKey + "max-snapshot-age-seconds", "0",
}

// masking makes every file too large to be rewritten for a few deletes.
var masking = []string{rewriteKey + "target-file-size-bytes", "100"}

func maintainer(table iceberg.Table, properties map[string]string) connectors.Sink[item] {
	return iceberg.ChangeSink(iceberg.SinkConfig{Table: table, Key: []string{"id"}, Properties: properties}, change)
}

// model has the rows that a table of upserts should have.
type model map[int64]item

func (m model) apply(changes ...item) []item {
	for _, v := range changes {
		if m[v.ID] = v; v.Name == "" {
			delete(m, v.ID)
		}
	}
	return changes
}

func (m model) lines() []string { return lines(slices.Collect(maps.Values(m))) }

// changes returns updates, deletes and new keys, some of them twice. Names have three prefixes.
func changes(round int64) (all []item) {
	for i := range int64(12) {
		v := item{(round*37 + i*i%7*31) % 260, fmt.Sprint((round+i)%3, "-", round)}
		if (round+i)%4 == 0 {
			v.Name = ""
		}
		all = append(all, v)
	}
	return all
}

func TestMaintenanceKeepsRows(t *testing.T) {
	for name, c := range map[string]struct {
		partitioning []string
		more         []string
	}{
		"copies": {}, "masks": {more: masking}, "buckets": {partitioning: []string{"bucket(2, id)"}},
		"rows move": {partitioning: []string{"truncate(1, name)"}}, "rows move, masks": {[]string{"truncate(1, name)"}, masking},
		"vectors": {more: masking},
	} {
		t.Run(name, func(t *testing.T) {
			table, want := newTable(t), model{}
			start(t, upserts(table, c.partitioning...)).write(want.apply(items(0, 200)...)...)
			if name == "vectors" {
				alter(t, table, func(m object) { m["format-version"], m["next-row-id"] = 3, 0 })
			}
			s := start(t, maintainer(table, compacting(slices.Concat(c.more, expiring, []string{rewriteKey + "schedule.commit-count", "2"})...)))
			for round := range int64(6) {
				s.write(want.apply(changes(round)...)...)
				same(t, read(t, iceberg.SourceConfig{Table: table}), want.lines()...)
			}
			if strings.Contains(s.log.String(), "WARN") || total(t, table, "equality-deletes") != 0 || len(snapshotsOf(t, table)) != 1 {
				t.Errorf("%v\n%s", snapshotsOf(t, table), s.log.String())
			}
			if masks := total(t, table, "position-deletes") > 0; masks != (c.more != nil) {
				t.Errorf("position deletes: %v", masks)
			}
			files := len(filesOf(table, "data/*.p*")) + len(filesOf(table, "data/*/*.parquet"))
			live := total(t, table, "data-files") + total(t, table, "delete-files")
			if files != live || c.more == nil && live > 4 {
				t.Errorf("%d files, of which %d are live", files, live)
			}
			lists, manifests := filesOf(table, "metadata/snap-*"), filesOf(table, "metadata/*-m0.avro")
			if len(lists) != 1 || len(manifests) > live+3 { // three may have only the entries of removed files
				t.Errorf("%d manifest lists, %d manifests", len(lists), len(manifests))
			}
		})
	}
}

// Another process writes after a compaction has read the table, and before it commits.
func testCompactionBesideOtherWriters(t *testing.T) {
	for _, own := range [][]string{nil, masking} {
		for name, other := range map[string]map[string]string{
			"upserts": nil, "copies": compacting(), "masks": compacting(masking...), "expires": compacting(expiring...),
		} {
			t.Run(fmt.Sprint(own != nil, "/", name), func(t *testing.T) {
				table, want := newTable(t), model{}
				start(t, upserts(table)).write(want.apply(items(0, 200)...)...)
				s, loads := start(t, maintainer(table, compacting(own...))), 0
				iceberg.Intercept(s.Committer, func(request string, send func() error) error {
					if request == "load" {
						loads++
					}
					if request == "load" && loads == 3 { // those for the commit and for the plan are over
						iceberg.InOtherProcess(func() { start(t, maintainer(table, other)).write(want.apply(item{ID: 5}, item{6, "other"})...) })
					}
					return send()
				})
				s.write(want.apply(item{1, "own"}, item{ID: 2})...)
				same(t, read(t, iceberg.SourceConfig{Table: table}), want.lines()...)
				if loads < 3 || strings.Contains(s.log.String(), "WARN") {
					t.Errorf("%d loads\n%s", loads, s.log.String())
				}
			})
		}
	}
}

// The job dies before or after each request to the catalog, and resumes from its checkpoint. A second subtask has not committed yet.
func TestMaintenanceSurvivesKills(t *testing.T) {
	for step, killed := 0, true; killed; step++ {
		table, want := newTable(t), model{}
		start(t, upserts(table)).write(want.apply(items(0, 20)...)...)
		sink := maintainer(table, compacting(expiring...))
		s, left := start(t, sink), step
		saved, second := s.prepare(want.apply(item{1, "new"}, item{ID: 2})...), start(t, sink).prepare(want.apply(item{3, "second"})...)
		ctx, kill := context.WithCancel(t.Context())
		iceberg.Intercept(s.Committer, func(_ string, send func() error) (err error) {
			if left--; left >= 0 {
				err = send()
			}
			if left--; left >= 0 {
				return err
			}
			kill()
			return errors.New("killed")
		})
		killed = s.Commit(ctx, saved) != nil
		kill()
		start(t, sink).commit(second)
		start(t, sink).commit(saved)
		if same(t, read(t, iceberg.SourceConfig{Table: table}), want.lines()...); total(t, table, "records") != len(want) {
			t.Errorf("step %d: %v", step, snapshotsOf(t, table))
		}
	}
}

// Tags and branches keep their files, and so do files that no snapshot has ever had. A streaming source skips compactions.
func TestExpirySpares(t *testing.T) {
	table := newTable(t)
	plain := startOn(t, table)
	plain.write(item{1, "a"})
	point(t, table, "audit", "tag", 0)
	start(t, iceberg.Sink[item](iceberg.SinkConfig{Table: table, Branch: "trial"})).write(item{2, "b"})
	pending := plain.prepare(item{3, "c"})
	f := follower{config: iceberg.SourceConfig{Table: table}}
	f.expect(t, "1|a")
	for id := range int64(3) {
		start(t, iceberg.Sink[item](iceberg.SinkConfig{Table: table,
			Properties: compacting(append(slices.Clone(expiring), expireKey+"retain-last", "2")...)})).write(item{4 + id, "d"})
		f.expect(t, fmt.Sprint(4+id, "|d"))
	}
	if n := len(snapshotsOf(t, table)); n != 4 || total(t, table, "data-files") != 1 {
		t.Errorf("snapshots: %v", snapshotsOf(t, table))
	}
	startOn(t, table).commit(pending)
	same(t, read(t, iceberg.SourceConfig{Table: table}), "1|a", "3|c", "4|d", "5|d", "6|d")
	same(t, read(t, iceberg.SourceConfig{Table: table, At: iceberg.Tag("audit")}), "1|a")
	same(t, read(t, iceberg.SourceConfig{Table: table, Branch: "trial"}), "1|a", "2|b")

	before := len(snapshotsOf(t, table))
	start(t, iceberg.Sink[item](iceberg.SinkConfig{Table: table, Properties: compacting(expiring[:4]...)})).write(item{7, "e"})
	if n := len(snapshotsOf(t, table)); n != before+2 {
		t.Errorf("young snapshots have expired: %d are left", n)
	}
	must(t, table.SetProperties(t.Context(), map[string]string{"gc.enabled": "false"}))
	_, err := maintainer(table, compacting(expiring...)).Writer(connectors.WriterContext{}, nil)
	wantError(t, err, "'gc.enabled' is 'false'")
}

func TestExpiryOfTagsAndStatistics(t *testing.T) {
	table := newTable(t)
	plain := startOn(t, table)
	plain.write(item{1, "a"})
	plain.write(item{2, "b"})
	point(t, table, "daily", "tag", 0)
	point(t, table, "audit", "tag", 1)
	var dir string
	alter(t, table, func(m object) {
		m["refs"].(object)["daily"].(object)["max-ref-age-ms"] = time.Hour.Milliseconds()
		dir = strings.TrimPrefix(m["location"].(string), "file:") + "/metadata/"
		var own, shared []object
		for i, s := range m["snapshots"].([]any) {
			s.(object)["timestamp-ms"] = 1000 + i
			own = append(own, object{"snapshot-id": s.(object)["snapshot-id"], "statistics-path": fmt.Sprint(dir, i, ".stats")})
			shared = append(shared, object{"snapshot-id": s.(object)["snapshot-id"], "statistics-path": dir + "both.stats"})
		}
		m["statistics"], m["partition-statistics"] = own, shared
	})
	for _, name := range []string{"0", "1", "both"} {
		must(t, os.WriteFile(dir+name+".stats", nil, 0o600))
	}
	expire := func(wantRefs int, wantFiles ...string) {
		t.Helper()
		start(t, iceberg.Sink[item](iceberg.SinkConfig{Table: table, Properties: compacting(expiring...)})).write(item{3, "c"})
		files, _ := fs.Glob(os.DirFS(dir), "*.stats")
		same(t, files, wantFiles...)
		alter(t, table, func(m object) {
			if refs := m["refs"].(object); len(refs) != wantRefs || refs["main"] == nil {
				t.Errorf("the branches and tags are %v", refs)
			}
		})
	}
	expire(2, "1.stats", "both.stats")
	same(t, read(t, iceberg.SourceConfig{Table: table, At: iceberg.Tag("audit")}), "1|a", "2|b")
	must(t, table.SetProperties(t.Context(), map[string]string{"history.expire.max-ref-age-ms": "1"}))
	expire(1)
}

func TestExpirySparesFilesElsewhere(t *testing.T) {
	table, elsewhere := newTable(t), t.TempDir()
	startOn(t, table)
	start(t, iceberg.Sink[item](iceberg.SinkConfig{Table: table, Properties: map[string]string{"write.data.path": elsewhere}})).
		write(item{1, "a"})
	start(t, iceberg.Sink[item](iceberg.SinkConfig{Table: table, Properties: compacting(expiring...)})).write(item{2, "b"})
	if files, err := os.ReadDir(elsewhere); len(files) != 1 || total(t, table, "data-files") != 1 {
		t.Errorf("%v, %v", files, err)
	}
}

// A compaction that cannot read a file changes nothing, and the job continues.
func TestFailedCompaction(t *testing.T) {
	table := newTable(t)
	startOn(t, table).write(item{1, "a"})
	must(t, os.Truncate(filesOf(table, "data/*")[0], 10))
	s := start(t, iceberg.Sink[item](iceberg.SinkConfig{Table: table, Properties: compacting()}))
	s.write(item{2, "b"})
	if !strings.Contains(s.log.String(), "compaction has failed") || len(filesOf(table, "data/*")) != 2 || len(snapshotsOf(t, table)) != 2 {
		t.Errorf("%q\n%s", filesOf(table, "data/*"), s.log.String())
	}
}

// A job that ends leaves no equality deletes, whatever the schedule says.
func TestSQLMaintenance(t *testing.T) {
	table := newTable(t)
	lake := hadoopCatalog(table.Catalog.Warehouse)
	must(t, execute(lake+`CREATE DATABASE db;
		CREATE TABLE db.t (id INT, region STRING, PRIMARY KEY (id) NOT ENFORCED) PARTITIONED BY (region)
		WITH ('write.upsert.enabled' = 'true', 'compaction-enabled' = 'true');
		INSERT INTO db.t VALUES (1, 'eu'), (2, 'eu'), (2, 'us');
		INSERT INTO db.t /*+ OPTIONS('`+iceberg.ExpireProperty+`' = 'true', '`+expireKey+`max-snapshot-age-seconds' = '0') */ VALUES (1, 'us')`))
	expect(t, lake, "id; region", "db.t", "1|us", "2|us")
	if total(t, table, "equality-deletes") != 0 || len(snapshotsOf(t, table)) != 1 {
		t.Errorf("snapshots: %v", snapshotsOf(t, table))
	}
}

// The head of a table that was upgraded from version 1 has the sequence number 0. A delete during its compaction must still apply.
func TestCompactionOfUpgradedTable(t *testing.T) {
	table := newTable(t)
	old := start(t, iceberg.Sink[item](iceberg.SinkConfig{Table: table, Create: true, Properties: map[string]string{"format-version": "1"}}))
	old.write(item{1, "a"})
	old.write(item{2, "b"})
	alter(t, table, func(m object) { m["format-version"], m["last-sequence-number"] = 2, 0 })
	m, _ := metadataOf(t, table)
	s, loads := start(t, maintainer(table, compacting())), 0
	iceberg.Intercept(s.Committer, func(request string, send func() error) error {
		if request == "load" {
			loads++
		}
		if request == "load" && loads == 2 { // the one for the plan is over
			iceberg.InOtherProcess(func() { start(t, maintainer(table, nil)).write(item{ID: 1}) })
		}
		return send()
	})
	s.commit([][]byte{encode(t, object{"id": "tasks", "table": m["table-uuid"], "tasks": object{"rewrite": true}})})
	same(t, read(t, iceberg.SourceConfig{Table: table}), "2|b")
	if total(t, table, "data-files") != 1 {
		t.Errorf("snapshots: %v\n%s", snapshotsOf(t, table), s.log.String())
	}
}
