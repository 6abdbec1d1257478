package formats

// All lists the stored formats, in the order of the reference.
var All = []Group{
	{"Manifests", manifests},
	{"State files", stateFiles},
	{"State of Go jobs and jars", programStates},
	{"Plans of jobs", jobPlans},
	{"State of SQL jobs", sqlStates},
	{"Materialized tables", materializedTables},
	{"Connectors", connectors},
	{"Pipelines", pipelines},
	{"Other files in the checkpoint store", storeFiles},
	{"Metadata and other files", metadata},
}

// These fixtures have several formats.
var (
	goSavepoint  = Fixture{"local", "released/savepoint", "TestReleasedSavepoint"}
	goRuns       = Fixture{"local", "runs/go-incremental.zip", "TestReleasedRuns"}
	goStates     = Fixture{"sql/statebounds", "go-states.runs.gz", "TestStateFixtures"}
	sqlSavepoint = Fixture{"node/sqlengine", "released/savepoint", "TestReleasedSavepoint"}
	sqlRuns      = Fixture{"local", "runs/sql-incremental.zip", "TestReleasedRuns"}
	unaligned    = Fixture{"node/sqlengine", "released-unaligned", "TestReleasedUnalignedCheckpoint"}
	multiJoin    = Fixture{"node/sqlengine", "released-multijoin", "TestReleasedMultiJoinsKeepTheirState"}
	plans        = Fixture{"sql/session", "../../suite/released", "TestReleasedPlans"}
	tables04     = Fixture{"node", "released.zip", "TestTablesOfTheLastRelease"}
	tables05     = Fixture{"node", "released-0.5.zip", "TestSharedJobOfRelease05"}
	tables06     = Fixture{"node", "formats-0.6.zip", "TestTablesOfRelease06"}
	jobs05       = Fixture{"node", "jobs-0.5.zip", "TestJobsOfRelease05"}
	intoIceberg  = Fixture{"cmd/weir", "released-0.5/postgres-iceberg.zip", "TestReleasedPipelines"}
	intoJDBC     = Fixture{"cmd/weir", "released-0.5/mariadb-jdbc.zip", "TestReleasedPipelines"}
)

var manifests = []Format{
	{
		What: "a checkpoint", Version: "1", Since: "0.1",
		Fixture: Fixture{"checkpoint", "manifest-v1.json", "TestManifestGolden"}, Marker: `"format": 1`,
	},
	{
		What: "a savepoint", Version: "2", Since: "0.1",
		Fixture: Fixture{"checkpoint", "manifest-v2.json", "TestManifestGolden"}, Marker: `"format": 2`,
	},
	{
		What: "an incremental checkpoint", Version: "3", Since: "0.2",
		Fixture: Fixture{"checkpoint", "manifest-v3.json", "TestManifestGolden"}, Marker: `"format": 3`,
	},
	{
		What: "an incremental checkpoint in which several subtasks build on one file", Version: "4", Since: "0.2",
		Fixture: Fixture{"checkpoint", "manifest-v4.json", "TestManifestFixtures"}, Marker: `"format": 4`,
	},
	{
		What: "an unaligned checkpoint with in-flight records", Version: "5", Since: "0.3",
		Fixture: Fixture{"checkpoint", "manifest-v5.json", "TestManifestFixtures"}, Marker: `"format": 5`,
	},
	{
		What: "an incremental checkpoint in which a subtask builds on more than 32 files", Version: "6", Since: "0.4",
		Fixture: Fixture{"checkpoint", "manifest-v6.json", "TestManifestGolden"}, Marker: `"format": 6`,
	},
	{
		What: "a checkpoint that counts failing rows of a materialized table", Version: "7", Since: "0.6",
		Constants: "checkpoint.FormatVersion=7", Fixture: Fixture{"checkpoint", "manifest-v7.json", "TestManifestGolden"},
		Marker: `"format": 7`,
	},
	{
		What: "a source's part of a manifest, if it is larger than 1 MB", Version: "gzip", Since: "0.4",
		Fixture: Fixture{"scheduler", "source-part.bin", "TestCompressedSourcePartFixture"}, Marker: "^\x1f\x8b",
	},
}

var stateFiles = []Format{
	{What: "an uncompressed file", Names: "WEIRSNP1", Since: "0.1", Fixture: goSavepoint},
	{What: "a file of the backend `runs`, from builds before 0.2", Names: "WEIRSNP2 tables1", Since: "0.2", Fixture: goRuns},
	{
		What: "an uncompressed file of the backend `runs`", Names: "WEIRSNP3 runs2 tables2", Since: "0.2",
		Fixture: Fixture{"checkpoint/inspect", "runs2", "TestIncremental"},
	},
	{
		What: "a compressed file, which jobs write since 0.3", Names: "WEIRSNP4", Since: "0.3",
		Fixture: Fixture{"state", "compressed.state", "TestCompressedSnapshot"},
	},
	{
		What: "the tables of the backend `pebble`", Names: "pebble1", Since: "0.3",
		Fixture: Fixture{"checkpoint/inspect", "pebble1", "TestIncremental"},
	},
	{What: "the list of the files on which an incremental checkpoint builds", Names: "files1", Since: "0.2", Fixture: goRuns},
	{What: "the descriptions of long types", Names: "texts1", Since: "0.2", Fixture: goStates},
	{What: "the in-flight records of an unaligned checkpoint", Names: "in-flight1", Since: "0.3", Fixture: unaligned},
	{
		What: "a file or a definition with [encryption at rest](../operate/encryption.md)", Names: "WEIRENC1", Since: "0.3",
		Fixture: Fixture{"node", "encrypted-0.5.zip", "TestEncryptedDataOfRelease05"},
	},
}

var programStates = []Format{
	{What: "a value in Weir's own encoding", Names: "w1", Since: "0.1", Fixture: goSavepoint, Marker: "w1:"},
	{What: "a value in MessagePack", Names: "m1", Since: "0.1", Fixture: goStates, Marker: "m1:"},
	{What: "a batch of in-flight records", Names: "b1", Since: "0.3", Fixture: unaligned, Marker: "task.in-flight"},
	{What: "a value in Avro", Names: "avro1", Since: "0.2", Fixture: goStates},
	{What: "keyed values, lists, maps and timers", Names: "entries1 list1 map1 timers1", Since: "0.1", Fixture: goSavepoint},
	{What: "an operator's lists, and broadcast state", Names: "elements1 broadcast1", Since: "0.1", Fixture: goStates},
	{What: "windows and joins", Names: "slices1 panes1 records1", Since: "0.1", Fixture: goRuns},
	{What: "the progress of windows in each key group", Names: "groups1", Since: "0.2", Fixture: goRuns},
	{
		What: "what timers, window joins and distinct counts add to an incremental checkpoint", Names: "timercounts1 copies1 numbers1",
		Since: "0.2", Fixture: goStates,
	},
	{What: "an iteration", Names: "supersteps1", Since: "0.3", Fixture: Fixture{"iterate", "savepoint-0.5", "TestSavepointFixture"}},
	{
		What: "the operators of a job jar", Names: "flink2", Since: "0.4",
		Fixture: Fixture{"jars", "savepoint-0.4", "TestExportDropsNoOperator"},
	},
	{
		What: "a jar's [lists, maps and timers](../python-java/jar-state.md#state), with `rocksdb` or from Flink", Version: "with pages",
		Since: "0.5", Fixture: Fixture{"jars", "savepoint-0.5", "TestSavepointOfRelease05"}, Marker: "paged",
	},
	{
		What:    "the partial matches and waiting events of a pattern of package `cep`",
		Version: "`cep-event-time` or `cep-processing-time`", Since: "0.3",
		Fixture: Fixture{"cep", "pattern.state", "TestPatternFixture"}, Marker: "cep-event-time",
	},
	{
		What:    "changing rules of package `cep`, with their partial matches",
		Version: "`cep-rules-event-time` or `cep-rules-processing-time`", Since: "0.3",
		Fixture: Fixture{"cep", "rules.state", "TestRulesFixture"}, Marker: "cep-rules-event-time",
	},
}

var jobPlans = []Format{
	{What: "a SQL batch job of 0.2", Version: "1", Since: "0.2", Fixture: plans, Marker: "batch 1:"},
	{
		What: "a SQL batch job with a later [`table.optimizer.batch-plan-version`](../sql/reference.md#settings)", Version: "2 to 4",
		Since: "0.3", Fixture: plans, Marker: "batch 4:",
	},
	{What: "a SQL streaming job of 0.2 or 0.3", Version: "1", Since: "0.2", Fixture: sqlSavepoint, Marker: "join2"},
	{
		What: "a SQL streaming job with the second [plan version](../sql/reference.md#plan-versions)", Version: "2", Since: "0.4",
		Fixture: jobs05, Marker: "streaming-plan-version' = '2'",
	},
	{
		What:    "a SQL streaming job with a multi-way join, or with [reordered or pruned joins](../sql/optimizer.md#streaming-joins)",
		Version: "3", Since: "0.5", Fixture: tables05, Marker: "streaming-plan-version' = '3'",
	},
	{
		What:    "a SQL streaming job that aggregates before a join, or has a multi-way join with a time to live",
		Version: "4", Since: "0.6", Marker: "streaming-plan-version' = '4'",
		Fixture: Fixture{"sql/session", "../../suite/version4", "TestFixtureOfPlanVersion4"},
	},
	{
		What:    "a SQL streaming job that writes an [Iceberg table](../connectors/iceberg.md#upserts) with a primary key or several writers",
		Version: "3", Since: "0.5", Fixture: jobs05, Marker: `-committer"`,
	},
	{
		What: "a job jar of 0.4", Version: "2", Since: "0.4", Constants: "jars.oldestPlanVersion=2",
		Fixture: Fixture{"jars", "plan-v2.json", "TestPlanFixtures"}, Marker: `"version":2`,
	},
	{
		What: "a job jar whose serialized operators are encrypted", Version: "3", Since: "0.5", Constants: "jars.planVersion=3",
		Fixture: Fixture{"jars", "plan-v3.json", "TestPlanFixtures"}, Marker: `"version":3`,
	},
}

var sqlStates = []Format{
	{What: "rows, and the description of an operator's columns", Names: "row1 sql1", Since: "0.2", Fixture: sqlRuns},
	{What: "`GROUP BY`, set operations and scalar subqueries", Names: "group2 names1 set1 single1", Since: "0.2", Fixture: sqlRuns},
	{What: "windows and `OVER`", Names: "panes1 session2 over2", Since: "0.2", Fixture: sqlRuns},
	{What: "Top-N and sorting", Names: "rank2 sort2", Since: "0.2", Fixture: sqlRuns},
	{What: "joins, temporal joins and `MATCH_RECOGNIZE`", Names: "join2 temporal1 match1", Since: "0.2", Fixture: sqlSavepoint},
	{
		What: "the results of a lookup join", Names: "found1", Since: "0.2",
		Fixture: Fixture{"sql/statebounds", "ttl-lookup.heap.gz", "TestReleasedStateIsCleanedUp"},
	},
	{
		What: "the last row of each key, and timers in an incremental checkpoint", Names: "last1 indexes2", Since: "0.2",
		Fixture: Fixture{"sql/statebounds", "retracted-temporal-join.runs.gz", "TestReleasedStateIsCleanedUp"},
	},
	{
		What: "the rows of each key of an upsert sink", Names: "all1", Since: "0.2",
		Fixture: Fixture{"sql/statebounds", "ttl-materializer-hot-key.heap.gz", "TestReleasedStateIsCleanedUp"},
	},
	{
		What: "a large key of a join on a disk backend", Names: "joinpages1 joinindex1", Since: "0.3",
		Fixture: Fixture{"sql/statebounds", "join-pages.runs.gz", "TestStateFixtures"},
	},
	{
		What: "a large key of a join, in sorted pages", Version: "`overflow1:join2`", Since: "0.6", Marker: "overflow1:join2",
		Fixture: Fixture{"sql/exec/join", "overflow1.snapshot", "TestJoinRestoresStoredPages"},
	},
	{
		What: "the sorted runs of such a key's index", Version: "`overflow1:join2` with runs", Since: "0.6", Marker: "overflow1:join2",
		Fixture: Fixture{"sql/exec/join", "runs.snapshot", "TestStoredRunsAreRestored"},
	},
	{
		What: "the state and the waiting rows of a function in Python or Java", Names: "worker1 queue1 time1", Since: "0.3",
		Fixture: Fixture{"sql/exec/remote", "queue.state", "TestQueueFixture"},
	},
	{What: "in-flight rows", Names: "sql/column.Batch/1", Since: "0.3", Fixture: unaligned},
	{What: "in-flight [partial aggregates](../sql/reference.md#local-aggregation)", Names: "partial1", Since: "0.4", Fixture: unaligned},
	{
		What:  "a [large key](../operate/state-backends.md#limits-for-one-key) of a Top-N or a `GROUP BY` on a disk backend",
		Names: "overflow1", Since: "0.5", Fixture: tables05,
	},
	{
		What: "a [multi-way join](../sql/multi-way-joins.md) of 0.5", Names: "multijoinrows1 multijoinindex1 bucket1", Since: "0.5",
		Fixture: multiJoin,
	},
	{
		What:  "a multi-way join that can set aside [rows without results](../sql/multi-way-joins.md#rows-without-results)",
		Names: "multijoinrows2", Since: "0.6", Fixture: tables06,
	},
	{
		What: "a multi-way join with a [time to live](../sql/multi-way-joins.md#time-to-live)", Names: "multijoinoldest1", Since: "0.6",
		Fixture: Fixture{"sql/exec/multijoin", "arrivals.state", "TestFixtureWithTimesOfArrival"},
	},
	{
		What:  "float sums and variances of changing rows, without [`table.exec.rounded-float-sums`](../sql/reference.md#settings)",
		Names: "exactsum1 exactspread1", Since: "0.6", Fixture: tables06, Marker: "rounded-float-sums' = 'false'",
	},
	{
		What: "[non-deterministic values](../sql/reference.md#non-deterministic-values) of changing rows", Names: "remembered1",
		Since: "0.6", Fixture: tables06,
	},
	{
		What: "a large partition of `OVER` on changing input", Names: "over1", Since: "0.6",
		Fixture: Fixture{"sql/exec/over", "over1.snapshot", "TestStoredPagesAreRestored"},
	},
	{
		What: "a large key of a temporal join", Names: "temporalpages1", Since: "0.6",
		Fixture: Fixture{"sql/exec/join", "temporalpages1.snapshot", "TestStoredTemporalPagesAreRestored"},
	},
	{
		What: "the values of a large group, for aggregates such as `PERCENTILE`", Version: "`group2` with pages", Since: "0.6",
		Fixture: Fixture{"sql/exec/aggregation", "pagedvalues.snapshot", "TestStoredPagesAreRestored"}, Marker: "groups.values",
	},
	{
		What: "the distinct values of a large group of append-only input", Version: "`group2` with pages", Since: "0.6",
		Fixture: Fixture{"sql/exec/aggregation", "pagedsets.snapshot", "TestStoredPagesAreRestored"}, Marker: "groups.pages",
	},
	{
		What: "such values with a time to live", Version: "`group2` with stamped pages", Since: "0.6",
		Fixture: Fixture{"sql/exec/aggregation", "stampedsets.snapshot", "TestStoredStampsAreRestored"}, Marker: "groups.stamped",
	},
	{
		What: "the counted values of a large group of changing input, with a time to live", Version: "`group2` with stamped pages", Since: "0.6",
		Fixture: Fixture{"sql/exec/aggregation", "stampedcounts.snapshot", "TestStoredStampsOfCountsAreRestored"}, Marker: "groups.stamped",
	},
	{
		What: "the time to live of a large group's values", Names: "stampttl1", Since: "0.6",
		Fixture: Fixture{"sql/exec/aggregation", "stampttl1.snapshot", "TestAStoredTimeToLiveIsRestored"},
	},
	{
		What: "the distinct values of a large key in `HOP` or `CUMULATE`", Names: "spans1", Since: "0.6",
		Fixture: Fixture{"sql/exec/window", "spans1.snapshot", "TestStoredSpansAreRestored"},
	},
	{
		What: "the values of a large key's aggregates in `SESSION` or in processing time", Names: "panevalues1", Since: "0.6",
		Fixture: Fixture{"sql/exec/window", "pagedpanes.snapshot", "TestStoredPanePagesAreRestored"},
	},
	{
		What: "the rows of a large key in `SESSION`", Names: "sessionrows1", Since: "0.6",
		Fixture: Fixture{"sql/exec/window", "sessionrows1.snapshot", "TestStoredSessionPagesAreRestored"},
	},
	{
		What: "a large key of a Top-N with a time to live", Version: "`rank2` with pages", Since: "0.6",
		Fixture: Fixture{"sql/exec/rank", "stampedtail.snapshot", "TestAStoredTailWithStampsIsRestored"}, Marker: "rank.pages",
	},
}

var materializedTables = []Format{
	{
		What: "a table's rows, and their copy in a job that reads the table", Names: "store1 storedgroup1 mirror1", Since: "0.4",
		Fixture: tables04,
	},
	{What: "a table's change log and indexes", Names: "pages1", Since: "0.5", Fixture: tables05},
	{What: "the meanings of a table's aggregates, for changes of its query", Names: "meanings1", Since: "0.5", Fixture: tables05},
	{
		What: "the readers of a table, and the rows that they still lack", Names: "readers1 backfills1", Since: "0.5",
		Fixture: Fixture{"sql/exec/matview", "backfill.state", "TestBackfillFixture"},
	},
	{
		What: "the rows of a [filter on the clock](../sql/materialized-tables.md#filters-on-the-clock)", Names: "timed1", Since: "0.5",
		Fixture: tables05,
	},
	{
		What: "[rows for which the query fails](../sql/materialized-tables.md#rows-for-which-the-query-fails)", Names: "failedrows1",
		Since: "0.6", Fixture: tables06,
	},
	{
		What: "a shared job, from statements of 0.5 and of its clients", Version: "a script with `weir.dataflow.*` keys", Since: "0.5",
		Fixture: tables05, Marker: "weir.dataflow.",
	},
	{
		What: "a shared job, from later statements", Version: "a script, and the parameter `parts`", Since: "0.6",
		Fixture: tables06, Marker: "parts=",
	},
	{
		What: "a [queued table](../sql/materialized-tables.md#many-tables-in-a-row)", Version: "a definition with the option `queued`",
		Since: "0.6", Fixture: Fixture{"sql/catalog", "queued.sql", "TestQueuedFixture"}, Marker: "'queued' = ",
	},
}

var connectors = []Format{
	{
		What: "the position of a Kafka source", Version: "1", Since: "0.2", Constants: "connectors/kafka.formatVersion=1",
		Fixture: Fixture{"connectors/kafka", "split-v1.bin", "TestCheckpointFixtures"}, Marker: "^\x01",
	},
	{
		What: "the position of a Kafka source, with the topic's ID", Version: "2", Since: "0.3",
		Fixture: Fixture{"connectors/kafka", "split-v2.bin", "TestCheckpointFixtures"}, Marker: "^\x02",
	},
	{
		What: "the partitions that a Kafka source has found", Version: "1", Since: "0.2",
		Fixture: Fixture{"connectors/kafka", "enumerator-v1.bin", "TestEnumeratorAndWriterFixtures"}, Marker: "^\x01",
	},
	{
		What: "a pending transaction of a Kafka sink", Version: "1", Since: "0.2",
		Fixture: Fixture{"connectors/kafka", "transaction-v1.bin", "TestCheckpointFixtures"}, Marker: "^\x01",
	},
	{
		What: "the owner of the transactions of a Kafka sink", Version: "1", Since: "0.2",
		Fixture: Fixture{"connectors/kafka", "writer-v1.bin", "TestEnumeratorAndWriterFixtures"}, Marker: "^\x01",
	},
	{
		What: "the mark of a Kafka table whose keys have Flink's encoding", Version: "a string", Since: "0.3",
		Fixture: Fixture{"connectors/kafka/table", "key-encoding.txt", "TestKeyEncodingFixture"}, Marker: "keys as Flink",
	},
	{
		What: "the position of a file source of 0.1", Version: "1", Since: "0.1",
		Fixture: Fixture{"connectors/files", "split-v1.bin", "TestFixturesOfEarlierVersions"}, Marker: "^\x01",
	},
	{
		What: "the position of a file source", Version: "2", Since: "0.2", Constants: "connectors/files.readVersion=2",
		Fixture: Fixture{"connectors/files", "split-v2.bin", "TestSplitFixtures"}, Marker: "^\x02",
	},
	{
		What: "the position of a file source that holds back the watermark", Version: "3", Since: "0.4",
		Constants: "connectors/files.holdVersion=3", Fixture: Fixture{"connectors/files", "split-v3.bin", "TestSplitFixtures"},
		Marker: "^\x03",
	},
	{
		What: "the files that a source of 0.1 has found", Version: "1", Since: "0.1",
		Fixture: Fixture{"connectors/files", "watched-v1.bin", "TestFixturesOfEarlierVersions"}, Marker: "^\x01",
	},
	{
		What: "the files that a source of 0.2 or 0.3 has found", Version: "2", Since: "0.2",
		Fixture: Fixture{"connectors/files", "watched-v2.bin", "TestFixturesOfEarlierVersions"}, Marker: "^\x02",
	},
	{
		What: "the files that a source has found in a watched folder", Version: "3", Since: "0.4",
		Constants: "connectors/files.watchVersion=3", Fixture: Fixture{"connectors/files", "watched-v3.bin", "TestWatchedFolderFixture"},
		Marker: "^\x03",
	},
	{
		What: "a pending file of a file sink of 0.1", Version: "1", Since: "0.1",
		Fixture: Fixture{"connectors/files", "committable-v1.bin", "TestFixturesOfEarlierVersions"}, Marker: "^\x01",
	},
	{
		What: "a pending file of a file sink", Version: "2", Since: "0.2", Constants: "connectors/files.writeVersion=2",
		Fixture: Fixture{"connectors/files", "committable-v2.bin", "TestCommittableFixture"}, Marker: "^\x02",
	},
	{
		What: "the open files of a file sink of 0.1", Version: "1", Since: "0.1",
		Fixture: Fixture{"connectors/files", "writer-v1.bin", "TestFixturesOfEarlierVersions"}, Marker: "^\x01",
	},
	{
		What: "the open files of a file sink", Version: "2", Since: "0.2",
		Fixture: Fixture{"connectors/files", "writer-v2.bin", "TestWriterFixture"}, Marker: "^\x02",
	},
	{
		What: "a pending insert of a ClickHouse sink", Names: "clickhouse.block/1", Since: "0.5",
		Fixture: Fixture{"connectors/clickhouse", "block.bin", "TestBlockFixture"},
	},
	{
		What: "the last row version of an exactly-once ClickHouse sink", Version: "8 bytes", Since: "0.5",
		Fixture: Fixture{"connectors/clickhouse", "writer.bin", "TestWriterFixture"}, Marker: "^\x17\x97\x9c\xfe",
	},
	{
		What: "the position of an Iceberg source in a file", Version: "JSON", Since: "0.3",
		Fixture: Fixture{"connectors/iceberg", "split-0.3.json", "TestPositionFixtures"}, Marker: `"row":`,
	},
	{
		What: "such a position after a column was renamed, or with a limit for the watermark", Version: "JSON with `types` or `hold`",
		Since: "0.4", Fixture: Fixture{"connectors/iceberg", "split-0.4.json", "TestPositionFixtures"}, Marker: `"hold":`,
	},
	{
		What: "the last snapshot that an Iceberg source has planned", Version: "JSON", Since: "0.3",
		Fixture: Fixture{"connectors/iceberg", "enumerator.json", "TestPositionFixtures"}, Marker: `"last":`,
	},
	{
		What: "a pending commit of an Iceberg sink of 0.3", Version: "JSON", Since: "0.3",
		Fixture: Fixture{"connectors/iceberg", "committable-0.3.json", "TestCommittableFixtures"}, Marker: `"files":`,
	},
	{
		What: "a pending commit of a later Iceberg sink", Version: "JSON with `series` and `sequence`", Since: "0.4",
		Fixture: Fixture{"connectors/iceberg", "committable-0.4.json", "TestCommittableFixtures"}, Marker: `"series":`,
	},
	{
		What: "such a commit that overwrites partitions", Version: "JSON with `overwrite`", Since: "0.5",
		Fixture: Fixture{"connectors/iceberg", "committable-0.5.json", "TestCommittableFixtures"}, Marker: `"overwrite":`,
	},
	{
		What: "the commits of an Iceberg sink, in the table's properties", Version: "`weir.commit.*` keys", Since: "0.4",
		Fixture: Fixture{"connectors/iceberg", "commit-records.json", "TestCommitRecordsFixture"}, Marker: "weir.commit.",
	},
	{
		What: "the table that an Iceberg sink writes", Version: "JSON", Since: "0.4",
		Fixture: Fixture{"connectors/iceberg", "writer-0.4.json", "TestWriterFixtures"}, Marker: `"table":`,
	},
	{
		What: "the files that an Iceberg sink holds until it overwrites a table", Version: "JSON with `overwrite`", Since: "0.5",
		Fixture: Fixture{"connectors/iceberg", "writer-0.5.json", "TestWriterFixtures"}, Marker: `"overwrite":`,
	},
	{
		What: "the position of a JDBC scan", Version: "JSON", Since: "0.2",
		Fixture: Fixture{"connectors/jdbc", "split.json", "TestPositionFixture"}, Marker: `"After":`,
	},
	{
		What: "the pending rows of an exactly-once JDBC sink", Version: "an ID, the columns, and batches", Since: "0.3",
		Fixture: Fixture{"connectors/jdbc", "committable.bin", "TestCommittableFixture"}, Marker: `"title" `,
	},
	{
		What: "the position of a scan of package `database`", Version: "1", Since: "0.2",
		Fixture: Fixture{"connectors/database", "split.bin", "TestPositionFixture"}, Marker: "^\x01",
	},
	{
		What: "the pending records of an exactly-once sink of package `database`", Version: "an ID and records", Since: "0.2",
		Fixture: Fixture{"connectors/database", "committable.bin", "TestCommittableFixture"}, Marker: "pencil",
	},
	{
		What: "the position of a PostgreSQL or MySQL CDC source of 0.2", Version: "JSON", Since: "0.2",
		Fixture: Fixture{"connectors/internal/capture", "position-0.2.json", "TestPositionFixturesOfEarlierReleases"},
		Marker:  `"copied":`,
	},
	{
		What: "the position of a later PostgreSQL CDC source", Version: "JSON with `captured`", Since: "0.3",
		Fixture: Fixture{"connectors/internal/capture", "position-0.3-postgres.json", "TestPositionFixturesOfEarlierReleases"},
		Marker:  `"oid":`,
	},
	{
		What: "the position of a later MySQL CDC source", Version: "JSON with `captured`", Since: "0.3",
		Fixture: Fixture{"connectors/internal/capture", "position-0.3-mysql.json", "TestPositionFixturesOfEarlierReleases"},
		Marker:  `"gtids":`,
	},
	{
		What: "the position of a Kinesis source in a shard", Version: "JSON", Since: "0.3",
		Fixture: Fixture{"connectors/kinesis", "shard.json", "TestPositionFixtures"}, Marker: `"sequence":`,
	},
	{
		What: "the shards that a Kinesis source has found", Version: "JSON", Since: "0.3",
		Fixture: Fixture{"connectors/kinesis", "enumerator.json", "TestPositionFixtures"}, Marker: `"known":`,
	},
	{
		What: "the messages that a RabbitMQ source has read from a queue, and the number of its consumers", Version: "JSON",
		Since: "0.3", Fixture: Fixture{"connectors/rabbitmq", "queue.json", "TestQueueFixture"}, Marker: `"seen":`,
	},
	{
		What: "the position of a RabbitMQ source in a stream", Version: "JSON", Since: "0.3",
		Fixture: Fixture{"connectors/rabbitmq", "stream.json", "TestStreamFixture"}, Marker: `"next":`,
	},
	{
		What: "the streams of a Redis source, and its position in each", Version: "JSON", Since: "0.3",
		Fixture: Fixture{"connectors/redis", "split.json", "TestPositionFixtures"}, Marker: `"after":`,
	},
	{
		What: "the position of a Cassandra source", Version: "JSON", Since: "0.3",
		Fixture: Fixture{"connectors/cassandra", "split.json", "TestPositionFixture"}, Marker: `"after":`,
	},
	{
		What: "the last write timestamp of a Cassandra sink", Version: "8 bytes", Since: "0.3",
		Fixture: Fixture{"connectors/cassandra", "writer.bin", "TestWriterFixture"}, Marker: "^\x00\x06\x0a\x24",
	},
	{
		What: "the position of a MongoDB scan", Version: "JSON", Since: "0.3",
		Fixture: Fixture{"connectors/mongodb", "scan.json", "TestScanFixtures"}, Marker: `"collection":`,
	},
	{
		What: "the position of a MongoDB CDC source", Version: "JSON", Since: "0.3",
		Fixture: Fixture{"connectors/mongodb", "changes.json", "TestChangesFixture"}, Marker: `"token":`,
	},
	{
		What: "the position of a source of generated rows", Version: "two varints", Since: "0.1",
		Fixture: Fixture{"connectors/generator", "split.bin", "TestPositionFixture"}, Marker: "^\xad\x02\x04",
	},
	{
		What: "the position of a source of package `memory`", Version: "two varints", Since: "0.1",
		Fixture: Fixture{"connectors/memory", "split.bin", "TestPositionFixture"}, Marker: "^\xad\x02\x04",
	},
	{
		What: "whether a source with a fixed set of splits has assigned them", Version: "1 byte", Since: "0.1",
		Fixture: Fixture{"connectors/generator", "enumerator.bin", "TestEnumeratorFixture"}, Marker: "^\x01",
	},
	{
		What: "whether a source that lists its splits once, such as MongoDB's, has listed them", Version: "JSON", Since: "0.3",
		Fixture: Fixture{"connectors/mongodb", "enumerator.json", "TestEnumeratorFixture"}, Marker: "^true",
	},
}

var pipelines = []Format{
	{
		What: "the source's place in the log, its captured tables and their pending snapshots", Version: "JSON", Since: "0.5",
		Fixture: intoIceberg, Marker: `"captured":`,
	},
	{
		What:    "what the first snapshots for a topic have seen; 0.5 ignores it, and may then repeat or skip changes",
		Version: "JSON with `copies` and `ages`", Since: "0.6",
		Fixture: Fixture{"connectors/internal/capture", "position-of-log.json", "TestPositionFixtureOfALog"}, Marker: `"copies":`,
	},
	{
		What: "the position of the source `mongodb`", Version: "JSON", Since: "0.5",
		Fixture: Fixture{"connectors/mongodb", "capture-0.5.json", "TestCaptureFixtures"}, Marker: `"tables":`,
	},
	{
		What:    "such a position with first snapshots for a topic, or with stopped or postponed collections",
		Version: "JSON with `copies`, `stopped` or `ranges`", Since: "0.6",
		Fixture: Fixture{"connectors/mongodb", "capture-0.6.json", "TestCaptureFixtures"}, Marker: `"copies":`,
	},
	{What: "merged tables, with the owners of their keys", Names: "pipeline.members/1", Since: "0.5", Fixture: intoIceberg},
	{
		What: "stopped tables", Names: "replica.stops/1", Since: "0.5",
		Fixture: Fixture{"connectors/internal/replica", "stops.txt", "TestStopsFixture"},
	},
	{
		What: "copies that are due after a resync or a rename", Names: "pipeline.resync/1 pipeline.renames/1", Since: "0.6",
		Fixture: Fixture{"connectors/pipeline", "resync.state", "TestResyncAndRenameFixture"},
	},
	{
		What: "the targets that had rows before the pipeline", Names: "replica.prefilled/1", Since: "0.6",
		Fixture: Fixture{"connectors/internal/replica", "prefilled.txt", "TestPrefilledFixture"},
	},
	{
		What: "the columns that the sinks `kafka` and `values` show", Names: "pipeline.schemas/1", Since: "0.5",
		Fixture: Fixture{"cmd/weir", "released-0.5/postgres-kafka.zip", "TestReleasedPipelines"},
	},
	{
		What: "the later copies of tables for a topic", Names: "pipeline.copies/1", Since: "0.6",
		Fixture: Fixture{"connectors/pipeline", "later-copy.state", "TestCorrectionFixtures"},
	},
	{
		What: "the corrections of a topic", Names: "pipeline.repairs/1", Since: "0.6",
		Fixture: Fixture{"connectors/pipeline", "later-copy-writer.json", "TestCorrectionFixtures"},
	},
	{
		What: "the tables of the sink `iceberg`, and its index of keys", Names: "iceberg.targets/1 iceberg.index/1", Since: "0.5",
		Fixture: intoIceberg, Marker: "{File uint64;Row int64}",
	},
	{
		What: "the tables that the sink `iceberg` has found broken", Names: "iceberg.faults/1", Since: "0.6",
		Fixture: Fixture{"connectors/iceberg", "faults.txt", "TestFaultsFixture"},
	},
	{
		What:  "the tables and pending commits of the sinks `jdbc`, `clickhouse` and `elasticsearch`",
		Names: "journal.targets/1 journal.commit/1", Since: "0.5", Fixture: intoJDBC,
	},
	{
		What:    "the applied commits and waiting rows of those three sinks, in the target's `weir_pipelines`",
		Version: "`progress/` and `staged/` entries", Since: "0.5", Fixture: intoJDBC, Marker: "progress/",
	},
	{
		What: "in-flight records before the sink", Names: "replica.Batch/1", Since: "0.5",
		Fixture: Fixture{"connectors/internal/replica", "batch.bin", "TestBatchFixture"},
	},
	{
		What: "in-flight records within the sink `iceberg`", Names: "iceberg.piece/1", Since: "0.5",
		Fixture: Fixture{"connectors/iceberg", "piece.bin", "TestPieceFixture"},
	},
}

var storeFiles = []Format{
	{
		What: "an uploaded program", Version: "pieces and `program.json`", Since: "0.2",
		Fixture: Fixture{"node/programs", "library-0.2.json", "TestLibraryFixtures"}, Marker: "program.json",
	},
	{
		What: "the clusters and jobs that need a program", Version: "`claim-*` files", Since: "0.3",
		Fixture: Fixture{"node/programs", "library-0.3.json", "TestLibraryFixtures"}, Marker: "/claim-",
	},
	{
		What: "a program whose description has a checksum; earlier releases ignore the checksum", Version: "`program.json` with `sum`",
		Since: "0.5", Fixture: Fixture{"node/programs", "library-0.5.json", "TestLibraryFixtures"}, Marker: `{\"sum\":`,
	},
	{
		What: "a shuffle file of a batch job", Version: "blocks, an index and a footer", Since: "0.3",
		Fixture: Fixture{"actors/shuffle", "output.bin", "TestStageFixture"}, Marker: "^\x01",
	},
	{
		What: "a shuffle file with traces; earlier releases skip them", Version: "blocks of kind 3", Since: "0.6",
		Fixture: Fixture{"actors/shuffle", "output-with-trace.bin", "TestTraceFixture"}, Marker: "^\x03",
	},
	{
		What: "the seal of a finished stage, which selects its shuffle files", Version: "JSON in `stage-*.sealed`", Since: "0.3",
		Fixture: Fixture{"actors/shuffle", "seal.json", "TestStageFixture"}, Marker: ".sealed",
	},
	{
		What: "the name of a SQL job, beside its checkpoints", Version: "`job-name`", Since: "0.4",
		Fixture: Fixture{"node/internal/leader", "label.json", "TestLabelFixture"}, Marker: "/job-name",
	},
	{
		What: "the savepoint with which a job has stopped", Version: "`savepoint-location`", Since: "0.4",
		Fixture: Fixture{"checkpoint", "marks.json", "TestMarksFixture"}, Marker: "/savepoint-location",
	},
	{
		What: "the directories that a backup protects from deletion", Version: "JSON in `backups/`", Since: "0.5",
		Fixture: Fixture{"node/internal/leader", "backup-list.json", "TestBackupListFixture"}, Marker: "backups/",
	},
	{
		What: "the directories to delete when no backup needs them", Version: "empty files in `discarded/`", Since: "0.5",
		Fixture: Fixture{"node/internal/leader", "backup-list.json", "TestBackupListFixture"}, Marker: "discarded/",
	},
	{
		What:    "a job's last completed checkpoint and its end, for a cluster that is restored from a backup",
		Version: "empty files `completed/*` and `ended-*`", Since: "0.5",
		Fixture: Fixture{"checkpoint", "marks.json", "TestMarksFixture"}, Marker: "/ended-",
	},
	{
		What: "the successive jobs of materialized tables, for such a cluster", Version: "empty files in `dataflows/`", Since: "0.6",
		Fixture: Fixture{"node/internal/sqlapi", "successors.json", "TestSuccessorsFixture"}, Marker: "dataflows/",
	},
}

var metadata = []Format{
	{
		What: "a data directory, with Raft's log; a release must also know each command in that log", Version: "1", Since: "0.1",
		Constants: "cluster.dataFormat=1 cluster/consensus.storeFormat=1 cluster/consensus.entryFormat=1", Fixture: tables05,
		Marker: "^weir 1",
	},
	{
		What: "commands for the cluster and its jobs", Version: "kinds 1 to 11", Since: "0.1",
		Constants: "cluster/metadata.commandFormat=1", Fixture: Fixture{"cluster/metadata", "commands", "TestCommandFixtures"},
		Marker: "^\x01\x0b",
	},
	{
		What: "a command for the SQL catalog", Version: "kind 12", Since: "0.2",
		Fixture: Fixture{"cluster/metadata", "commands", "TestCommandFixtures"}, Marker: "^\x01\x0c",
	},
	{
		What: "a command that adds a job with more than 64 KB of parameters", Version: "kind 13", Since: "0.4",
		Fixture: Fixture{"cluster/metadata", "commands", "TestCommandFixtures"}, Marker: "^\x01\x0d",
	},
	{
		What: "a command for a [change of a job](../operate/changes.md)", Version: "kind 14", Since: "0.6",
		Fixture: Fixture{"cluster/metadata", "commands", "TestCommandFixtures"}, Marker: "^\x01\x0e",
	},
	{What: "a SQL script or another parameter of 64 KB or more", Version: "gzip", Since: "0.4", Fixture: jobs05, Marker: "\x00gzip:"},
	{
		What:    "an object of the catalog that has an [owner](../operate/access.md#owners); 0.5 ignores the owner",
		Version: "a first line `-- ownership`", Since: "0.6",
		Fixture: Fixture{"node/internal/leader", "owned.sql", "TestOwnedObjectFixture"}, Marker: "^-- ownership",
	},
	{
		What: "a snapshot of the metadata, in a data directory or a backup", Version: "1", Since: "0.1",
		Constants: "cluster/metadata.snapshotFormat=1", Fixture: tables05, Marker: `"metadata":"AY`,
	},
	{
		What: "such a snapshot while a change of a job is in progress", Version: "2", Since: "0.6",
		Constants: "cluster/metadata.changingFormat=2",
		Fixture:   Fixture{"cluster/metadata", "snapshot-v2.bin", "TestSnapshotFixtureWithAChange"}, Marker: "^\x02",
	},
	{
		What: "the file of `weir backup`", Version: "1", Since: "0.4", Constants: "cluster/backup.format=1",
		Fixture: tables05, Marker: `"weir-backup":1`,
	},
	{
		What: "a cluster secret or a key for encryption", Names: "weir-secret-1", Since: "0.3",
		Fixture: Fixture{"node", "encrypted-0.5.keys", "TestEncryptedDataOfRelease05"},
	},
	{
		What: "a model of package [`ml`](../go/ml.md); one with `FeatureHasher` or `IndexToString` needs 0.4", Version: "1", Since: "0.3",
		Constants: "ml.formatVersion=1", Fixture: Fixture{"ml", "format1.weirml", "TestSavedModelsPredictTheSame"}, Marker: "^WEIRML\x01",
	},
}
