package pipeline

var snapshotRefusals = []refusal{
	{[]string{"scan.incremental.*", "scan.snapshot.*", "chunk-*", "connection.pool.size"},
		"one reader takes the snapshot, and sizes its queries itself; remove it"},
}

// readSnapshot reads the keys of the section "source" that say whether and how the existing rows are copied.
func (d *definition) readSnapshot(k *keys) {
	mode := k.choice("scan.startup.mode", "", "initial", "latest-offset", "snapshot")
	snapshots := k.choice("debezium.snapshot.mode", "", "initial", "never")
	d.capture.SkipSnapshot = mode == "latest-offset" || snapshots == "never"
	d.capture.SnapshotOnly = mode == "snapshot"
	if d.capture.SnapshotOnly && d.capture.SkipSnapshot {
		k.failf("debezium.snapshot.mode", "'debezium.snapshot.mode' cannot be 'never' if 'scan.startup.mode' is 'snapshot'")
	}
	d.options.Snapshots = !d.capture.SkipSnapshot
}
