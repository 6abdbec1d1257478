# The Makefile includes this file. Paths are relative to the root of the repository.

CONNECTOR_SUITES += kafka-catalog
test-kafka-catalog: bin/kafka bin/registry ## the Kafka catalog against Kafka, Apicurio and Confluent's client. Needs Maven, Java 25 and Python
	python3 -m venv bin/python && bin/python/bin/pip install -q 'confluent-kafka[avro,json,protobuf]'
	WEIR_TEST_PYTHON=$(CURDIR)/bin/python/bin/python WEIR_TEST_KAFKA_JARS=$(CURDIR)/bin/kafka \
		WEIR_TEST_REGISTRY_JARS=$(CURDIR)/bin/registry go test -count=1 ./connectors/kafka/table -run RealCatalog
