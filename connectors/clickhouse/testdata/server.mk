# The Makefile includes this file. Paths are relative to the root of the repository.

CONNECTOR_SUITES += clickhouse
bin/chdb:
	python3 -m venv $@ && $@/bin/pip install -q --no-compile chdb-core==26.12.0 || { rm -rf $@; exit 1; }
# The packages are unpacked, because installing them would start a service.
bin/clickhouse:
	mkdir -p $@.debs && cd $@.debs && apt-get install -s --no-install-recommends clickhouse-server | awk '/^Inst/ { print $$2 }' | \
		xargs apt-get download clickhouse-server clickhouse-common && for deb in *.deb; do dpkg -x $$deb $(CURDIR)/$@; done
	rm -r $@.debs
test-clickhouse: bin/chdb bin/clickhouse ## ClickHouse's current engine behind a stand-in for HTTP, and Debian's old server. Needs Python and Debian 12
	WEIR_TEST_CHDB=$(CURDIR)/bin/chdb WEIR_TEST_CLICKHOUSE=$(CURDIR)/bin/clickhouse go test -count=1 ./connectors/clickhouse/...
