# The Makefile includes this file. Paths are relative to the root of the repository.

CONNECTOR_SUITES += iceberg
bin/iceberg: connectors/iceberg/testdata/server/pom.xml connectors/iceberg/testdata/server/Server.java
	$(MAVEN)
	python3 -m venv $@/python && $@/python/bin/pip install -q duckdb==2.0.0 duckdb-extension-avro==2.0.0 duckdb-extension-iceberg==2.0.0 'pyiceberg[pyarrow]==0.12.0' \
		'botocore>=1.40'
	javac -proc:none -nowarn -cp '$@/*' -d $@ connectors/iceberg/testdata/server/Server.java && touch $@
test-iceberg: bin/iceberg ## Iceberg against its REST catalog, its Java library and DuckDB. Needs Maven, Java 25 and Python
	WEIR_TEST_ICEBERG=$(CURDIR)/$< go test -count=1 ./connectors/iceberg/...

CONNECTOR_SUITES += iceberg-catalogs
# The version is also in hive/pom.xml. PyIceberg needs the method get_table, which later ones lack.
bin/iceberg-catalogs: connectors/iceberg/testdata/hive/pom.xml | java17
	$(MAVEN)
	mvn -q -B dependency:copy -Dartifact=org.apache.hive:hive-standalone-metastore-server:4.0.0:tar.gz:bin -DoutputDirectory=$@
	tar -xf $@/hive-*.tar.gz -C $@ --strip-components 1 apache-hive-metastore-4.0.0-bin/scripts
	mvn -q -B dependency:copy -Dartifact=org.projectnessie.nessie:nessie-quarkus:0.99.0:jar:runner -Dmdep.stripVersion -DoutputDirectory=$@/nessie
	micromamba create -q -y -p $(CURDIR)/$@/jdk -c conda-forge openjdk=21
	python3 -m venv $@/python
	$@/python/bin/pip install -q --no-compile 'pyiceberg[pyarrow,hive,glue,sql-postgres]==0.12.0' 'moto[glue]==5.2.7' flask flask-cors pymysql
	touch $@
test-iceberg-catalogs: bin/iceberg-catalogs bin/s3server databases ## Iceberg in Hive Metastore, Nessie, PostgreSQL, MariaDB and moto's fake of Glue. Needs Maven, micromamba, Java 25 and Python
	WEIR_TEST_ICEBERG_CATALOGS=$(CURDIR)/$< WEIR_TEST_DATABASES=1 WEIR_S3_SERVER=$(CURDIR)/bin/s3server \
		go test -count=1 -p 1 ./connectors/iceberg/... -run RealCatalog
