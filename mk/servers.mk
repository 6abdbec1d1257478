# Servers and tools for the tests and benchmarks. Each is installed in bin/, or from Debian's packages.

# These install into the folder that is the target. MAVEN and NPM read its first prerequisite.
MAVEN = mvn -q -B -f $< dependency:copy-dependencies -DincludeScope=runtime -DoutputDirectory=$(CURDIR)/$@
NPM   = mkdir -p $@ && cp $< $@ && cd $@ && npm install --ignore-scripts --no-audit --no-fund && touch .
CONDA = micromamba create -q -y -p $(CURDIR)/$@ -c conda-forge

# $(call install,PACKAGES) installs Debian's packages. .ci/suites reports a suite as not runnable if its log has this message.
install = { command -v apt-get >/dev/null && test $$(id -u) = 0 || \
	{ echo "not runnable: it needs $(1), which only root on Debian can install"; exit 1; }; apt-get update -q && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends $(1); }

# pyenv reads .python-version only below this folder. Tests run clients in temporary folders, and their nodes need the same Python.
export PYENV_VERSION ?= $(firstword $(shell cat .python-version))

# $(call older-python,FOLDER,VERSION) makes an environment for a program that does not run on the Python of .python-version.
older-python = { test -x $(1)/bin/pip || micromamba create -q -y -p $(CURDIR)/$(1) -c conda-forge python=$(2) pip; }

# PYFLINK names a Python that has PyFlink already.
INSTALL_PYFLINK = { $(call older-python,bin/pyflink,3.12) && bin/pyflink/bin/pip install -q apache-flink==2.3.0; }
FLINK_PYTHON    = $(or $(PYFLINK),bin/pyflink/bin/python)

bin/kafka bin/scala bin/flink-sql bin/ranger: bin/%: tools/testservers/%/pom.xml
	$(MAVEN)
	touch $@

bin/s3server: tools/testservers/go.mod tools/testservers/go.sum $(wildcard tools/testservers/cmd/s3server/*.go)
	cd tools/testservers && $(BUILD) -o ../../bin/s3server ./cmd/s3server

databases:
	@test -x /usr/bin/kcat -a -x /usr/sbin/mariadbd -a -n "$(wildcard /usr/lib/postgresql/*/bin/postgres)" || $(call install,postgresql mariadb-server kcat)

# SQL's functions are compared with Java 17, which Flink ships with, and some servers run on no later release. JAVA17 names another JDK.
export WEIR_TEST_JAVA17 = $(or $(JAVA17),$(CURDIR)/bin/java17)
DEBIAN_JAVA17 = /usr/lib/jvm/java-17-openjdk-$$(dpkg --print-architecture)

java17:
ifndef JAVA17
	@test -x $(DEBIAN_JAVA17)/bin/javac || $(call install,openjdk-17-jdk-headless)
	@test -e bin/java17 || { mkdir -p bin && ln -sfn $(DEBIAN_JAVA17) bin/java17; }
endif

kerberos:
	@which krb5kdc kadmin.local kinit >/dev/null || $(call install,krb5-kdc krb5-admin-server krb5-user)

bin/registry: tools/testservers/registry/pom.xml
	mvn -q -B -f $< dependency:unpack-dependencies -DoutputDirectory=$(CURDIR)/$@ -Dmdep.overWriteReleases -DmarkersDirectory=$(CURDIR)/$@
	touch $@

bin/opensearch: tools/testservers/opensearch/pom.xml tools/testservers/opensearch/Node.java
	$(MAVEN)
	cp tools/testservers/opensearch/Node.java $@ && touch $@

bin/hadoop: tools/testservers/hadoop/pom.xml $(wildcard tools/testservers/hadoop/*.java) | java17
	$(MAVEN)
	javac --release 17 -proc:none -nowarn -cp '$@/*' -d $@ tools/testservers/hadoop/*.java && touch $@

bin/jmx: tools/testservers/jmx/pom.xml tools/testservers/jmx/Read.java
	$(MAVEN)
	javac -proc:none -nowarn -d $@ tools/testservers/jmx/Read.java && touch $@

# This release of dbt does not start with Python 3.11.
bin/dbt/bin/dbt:
	$(if $(PYTHON),$(PYTHON) -m venv bin/dbt,$(call older-python,bin/dbt,3.10))
	bin/dbt/bin/pip install -q dbt-flink-adapter==1.3.11

bin/jaeger: tools/testservers/jaeger/go.mod
	cd tools/testservers/jaeger && $(BUILD) -o ../../../$@ github.com/jaegertracing/jaeger/cmd/jaeger

bin/jaeger-all-in-one:
	$(CONDA) jaeger-all-in-one=1.31

bin/flink-dashboard: tools/testservers/flink-dashboard/pom.xml
	mvn -q -B -f $< dependency:unpack-dependencies -DexcludeTransitive '-Dmdep.unpack.includes=web/**' -DoutputDirectory=$(CURDIR)/$@ -Dmdep.overWriteReleases -DmarkersDirectory=$(CURDIR)/$@
	touch $@

bin/flink-batch: bench/batch/pom.xml
	mvn -q -B -f $< dependency:copy-dependencies -DexcludeTransitive -DoutputDirectory=$(CURDIR)/$@
	touch $@

bin/vault:
	$(CONDA) vault=2.0

bin/docs-site: tools/site/requirements.txt
	rm -rf $@ && python3 -m venv $@ && $@/bin/pip install -q --no-deps -r $< || { rm -rf $@; exit 1; }

bin/docs-site-npm: tools/site/package.json tools/site/package-lock.json
	mkdir -p $@ && cp $^ $@ && cd $@ && npm ci --ignore-scripts --no-audit --no-fund && touch .

bin/kubernetes:
	$(CONDA) kubernetes-server=1.34 kubernetes-client=1.34 kubernetes-helm etcd

kubernetes-binaries: build bin/kubernetes
	$(BUILD) -o bin/kubernetes-program kubernetes/e2e/testdata/program/main.go
	cd kubernetes && $(BUILD) -o ../bin/weir-operator ./cmd/weir-operator

# dbt 1.11 does not start with Python 3.14.
bin/pgclients: tools/testservers/pgclients/pom.xml tools/testservers/pgclients/requirements.txt tools/testservers/pgclients/Jdbc.java
	rm -rf $@ && $(call older-python,$@,3.13)
	$(MAVEN)
	npm install --silent --prefix $@ pg@8.23.1
	$@/bin/pip install -q --no-compile -r $(word 2,$^)
	javac -proc:none -nowarn -d $@ $(word 3,$^) && touch $@
