test-snapshots: databases ## parallel snapshots of PostgreSQL and MariaDB under restores, and copying a table again
	WEIR_TEST_PIPELINES=1 WEIR_TEST_DATABASES=1 go test ./connectors/database -run '^TestSnapshots$$' -count=1 -timeout=10m

test-flat-memory: databases ## a transaction and a snapshot of ROWS=10000000 rows pass in flat memory. Needs 10 GB of disk
	WEIR_TEST_PIPELINES=1 WEIR_TEST_DATABASES=1 go test ./connectors/database -run '^TestFlatMemory$$' -count=1 -v -timeout=2h \
		-flat.rows=$(or $(ROWS),10000000)
