# The Java of package jars. Each rule exists for both SDKs, and builds in bin/jars/flink1 or bin/jars/flink2.

SDKS   = bin/jars/flink1 bin/jars/flink2
# Flink's own target is Java 17, and the libraries of some jobs run on nothing later.
JAVAC  = javac -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC --release 17 -proc:none
RUNNER = $(sort $(shell find jars/java/src -type f))

# Flink's examples cannot be a dependency, because Maven does not find their parent POM. Later versions of the plugin need it for a copy too.
FLINK_EXAMPLES = org.apache.maven.plugins:maven-dependency-plugin:2.8:copy -Dartifact=org.apache.flink:flink-examples-streaming:2.3.0

$(SDKS:=/lib): bin/jars/%/lib: jars/java/%/pom.xml
	rm -rf $@ && $(MAVEN)
	$(if $(filter flink2,$*),mvn -q -B $(FLINK_EXAMPLES) -DoutputDirectory=$@)
	touch $@

# The SDK alone, as sdk.sha256 pins it.
$(SDKS:=/sdk): bin/jars/%/sdk: bin/jars/%/lib jars/java/%/sdk.sha256
	rm -rf $@ && mkdir $@ && sed 's| .*/|  |' jars/java/$*/sdk.sha256 > $@/sums
	cd $< && sha256sum --quiet -c ../sdk/sums && cp $$(cut -c67- ../sdk/sums) ../sdk

# Rewrites the committed sdk.licenses of each SDK, after a change to its sdk.sha256. make dist reads them. Needs Maven.
jars-licenses:
	for sdk in $(notdir $(SDKS)); do \
		mvn -q -B -f jars/java/$$sdk/pom.xml org.codehaus.mojo:license-maven-plugin:2.7.0:add-third-party -Dlicense.force=true \
			-Dlicense.outputDirectory=$(CURDIR)/jars/java/$$sdk -Dlicense.thirdPartyFilename=sdk.licenses || exit 1; \
	done

jars/java/src/weir/jars/Protocol.java: jars/protocol.go
	go test ./jars -count=1 -run '^TestProtocolOfTheJVM' -rewrite

# The sources of one SDK's runner. One has $ in its name.
SOURCES = $(RUNNER) $(patsubst %,'%',$(sort $(wildcard jars/java/$*/src/*.java)))

$(SDKS:=/runner.jar): bin/jars/%/runner.jar: bin/jars/%/sdk $(RUNNER) $(wildcard jars/java/flink?/src/*.java)
	rm -rf $(@D)/runner
	@$(JAVAC) -Xlint:all,-path,-classfile,-try,-deprecation -Werror -g:source,lines -cp '$</*' -d $(@D)/runner $(filter-out %.txt,$(SOURCES))
	@cp $(filter %.txt,$(RUNNER)) $(@D)/runner/weir/jars
	@cat $(SOURCES) | sha256sum | cut -c1-64 > $(@D)/runner/sources.sha256
	jar --create --no-manifest --date 2026-01-01T00:00:00Z --file $@ -C $(@D)/runner .

# Rebuilds the committed runner.jar of each SDK, after a change to their sources. Needs Maven and Java 25.
jars-runner: $(SDKS:=/runner.jar)
	for sdk in $(notdir $(SDKS)); do cp bin/jars/$$sdk/runner.jar jars/java/$$sdk; done

bin/jars/junit:
	mvn -q -B dependency:copy -Dartifact=org.junit.platform:junit-platform-console-standalone:1.11.4 -DoutputDirectory=$@

# The unit tests of the committed runner.jar.
UNIT = $(wildcard jars/java/unit/weir/jars/*.java)
UNIT_PATH = jars/java/$*/runner.jar:$(@D)/sdk/*:bin/jars/junit/*

$(SDKS:=/unit.passed): bin/jars/%/unit.passed: jars/java/%/runner.jar bin/jars/%/sdk bin/jars/junit $(UNIT)
	rm -rf $(@D)/unit
	@$(JAVAC) -nowarn -cp '$(UNIT_PATH)' -d $(@D)/unit $(UNIT)
	java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp '$(@D)/unit:$(UNIT_PATH)' org.junit.platform.console.ConsoleLauncher execute \
		--scan-classpath $(@D)/unit --fail-if-no-tests --disable-banner --details summary
	touch $@

jars-unit: $(SDKS:=/unit.passed)

bin/jars/connectors: tools/testservers/flink-connectors/pom.xml
	$(MAVEN) -Dmdep.stripVersion
	touch $@

bin/checkstyle: tools/testservers/checkstyle/pom.xml
	$(MAVEN)
	touch $@

jars-lint: bin/checkstyle
	java -XX:TieredStopAtLevel=1 -cp '$</*' com.puppycrawl.tools.checkstyle.Main -c jars/java/checkstyle.xml $$(find jars/java -name '*.java')

$(SDKS:=/test): bin/jars/%/test: bin/jars/%/lib
	mkdir -p $@ && cd $@ && for j in ../lib/flink-connector-kafka-*.jar ../lib/kafka-clients-*.jar; do jar xf $$j; done

# The jobs that test-jars submits, with Kafka's connector inside, as a user's jar has it.
$(SDKS:=/test.jar): bin/jars/%/test.jar: $(wildcard jars/java/test/*.java) jars/java/%/test/Legacy.java | bin/jars/%/test
	$(JAVAC) -nowarn -cp '$(@D)/lib/*' -d $| $^
	jar --create --no-compress --file $@ --main-class Counts -C $| .

# A job with the connector of Flink 1.16 in its folder lib. The test adds Kafka's client with -C.
bin/jars/flink1/old.jar: jars/java/flink1/test/OldKafka.java bin/jars/flink1/lib
	mvn -q -B dependency:copy -Dartifact=org.apache.flink:flink-connector-kafka:1.16.0 -DoutputDirectory=$(@D)/old/lib
	$(JAVAC) -nowarn -cp '$(@D)/old/lib/*:$(@D)/lib/*' -d $(@D)/old $<
	jar --create --file $@ --main-class OldKafka -C $(@D)/old .

bin/jars/iceberg bin/jars/beam bin/jars/cdc: bin/jars/%: tools/testservers/flink-%/pom.xml
	$(MAVEN)
	touch $@

# The jobs with Iceberg's connector, which is in the folder lib of the jar. The test adds test.jar with -C.
bin/jars/flink1/lake.jar: jars/java/flink1/test/Lake.java bin/jars/flink1/test.jar bin/jars/iceberg bin/jars/connectors
	mkdir -p $(@D)/lake/lib && cp bin/jars/iceberg/* $(@D)/lake/lib
	$(JAVAC) -nowarn -cp '$(@D)/test.jar:$(@D)/lib/*:bin/jars/iceberg/*:bin/jars/connectors/hadoop-client-api.jar' -d $(@D)/lake $<
	jar --create --no-compress --file $@ --main-class Lake -C $(@D)/lake .

# The programs of Beam and Flink CDC. The tests add their libraries with -C.
bin/jars/flink1/frameworks.jar: jars/java/flink1/test/Beamed.java jars/java/flink1/test/Captured.java bin/jars/flink1/lib bin/jars/beam bin/jars/cdc
	$(JAVAC) -nowarn -cp '$(@D)/lib/*:bin/jars/beam/*:bin/jars/cdc/*' -d $(@D)/frameworks $(filter %.java,$^)
	jar --create --file $@ -C $(@D)/frameworks .

bin/jars/flink1/scala.jar: jars/java/flink1/test/Words.scala bin/jars/flink1/lib
	java -XX:TieredStopAtLevel=1 -cp '$(@D)/lib/*' scala.tools.nsc.Main -usejavacp -nowarn -d $@ $<

# What the suites of the web UI, YARN and Kubernetes submit.
SAMPLE_JAR = bin/jars/flink2/sdk bin/jars/flink2/test.jar
TEST_JARS  = $(SDKS:=/sdk) $(SDKS:=/test.jar) $(addprefix bin/jars/flink1/,old.jar scala.jar lake.jar frameworks.jar)
