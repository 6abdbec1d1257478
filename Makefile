# `make` lists the main targets, which are in this file. The test suites, the benchmarks and their servers are in mk/.

# All targets share these flags, and so their compiled packages. `eval $(make -s env)` gives them to your own go commands.
# - Without cgo, a program needs no C library.
# - grpcnotrace leaves out gRPC's debug pages. Their templates would keep the linker from dropping unused methods: a fifth of the binary.
# - Programs and tests are linked without debug information, so the compiler need not write it.
# - The linter runs vet, so the tests need not.
FLAGS = -trimpath -tags=grpcnotrace -gcflags=all=-dwarf=false -vet=off
export CGO_ENABLED = 0
export GOFLAGS    := $(filter-out $(FLAGS),$(shell go env GOFLAGS)) $(FLAGS)

# The go command stamps a program with its revision (weir version). GOGC makes the compiler an eighth faster.
BUILD  = GOGC=400 GOMEMLIMIT=2GiB go build -buildvcs=auto -ldflags "-s -w"
GOTEST = go run ./internal/testing/gotest

# The API of the users' packages is compared with RELEASE. Lines that LINES_SINCE does not have are at most 140 characters long.
RELEASE     = 4e2bd543
LINES_SINCE = 050f2d46

# ARGS and SEEDS have no default here, because each target has its own.
KILLS    ?= 200
PKG      ?= ./...
FUZZTIME ?= 10s

# A connector keeps the rules for its test server beside its tests, and adds its name to CONNECTOR_SUITES and CONNECTOR_BENCHES.
include mk/servers.mk mk/jars.mk mk/connectors.mk $(wildcard connectors/*/testdata/server.mk) mk/pipelines.mk mk/suites.mk mk/bench.mk mk/names.mk

.DEFAULT_GOAL := help
help:
	@echo 'These targets need Go 1.27, git and a POSIX shell, and what their line says.'
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-11s %s\n", $$1, $$2 }' Makefile

env:
	@echo "export CGO_ENABLED=0 GOFLAGS='$(strip $(GOFLAGS))'"

# The binary is called weir. cmd/node is the same program, and scripts rely on the path bin/node.
build: ## build weir, as bin/node
	$(BUILD) -o bin/node ./cmd/node

# -trimpath hides the clone from the binary, so the linker records it for weir new.
install: ## build weir into Go's bin directory, and print each package as it is compiled
	@echo 'The first build compiles about 1,500 packages, in up to 15 minutes of CPU time. The other targets reuse them.'
	GOGC=400 GOMEMLIMIT=2GiB go install -v -buildvcs=auto -ldflags "-s -w -X 'github.com/weirstream/weir/node/cli.clone=$(CURDIR)'" ./cmd/weir

# The example jobs need no SQL, no cloud and few connectors. Without those, there is half as much to compile.
lean-node:
	$(BUILD) -tags grpcnotrace,weir_lean -o bin/node-lean ./cmd/node

run: lean-node ## start three nodes, kill one under a job, and verify the output
	rm -rf out/auction
	bin/node-lean try $(or $(ARGS),auction)

# The same job in one process, where a subtask panics halfway.
run-local: lean-node
	rm -rf out/auction
	bin/node-lean run auction --local --parallelism 2 --fail-after 10s --verify

# Linking the test binaries takes as long as running them, so some packages are left to check and test-all: the programs, the
# connectors whose tests mostly need a server, and the checks of the whole tree and of all operators' state.
PROGRAMS = bench|chaos|cmd|examples
SERVED   = connectors/(cassandra|clickhouse|database|elasticsearch|jdbc|kinesis|mongodb|rabbitmq|redis)|filesystem/hdfs|jars
LEFT_OUT = $(PROGRAMS)|$(SERVED)|internal/lint|sql/statebounds

# Packages start in the order given: a quick one for a first result, and then the slowest. One more runs than there are cores,
# because they wait much of their time.
EARLY    = ./flow ./connectors/files ./connectors/kafka ./local ./stream ./node/sqlsuite ./node ./connectors/iceberg
SHORT    = $(EARLY) $$(go list -find ./... | sed 's|^github.com/weirstream/weir|.|' | grep -Ev '^./($(LEFT_OUT))(/|$$)')
CORES    = $$(getconf _NPROCESSORS_ONLN)
PARALLEL = -p $$(($(CORES) + 1))
ONLY_RUN = $(if $(RUN),-run '$(RUN)')

# Short tests have small heaps, which Go would collect hundreds of times a second. The long tests keep a node's own setting.
RARE_GC = GOGC=400

test: ## the short tests, or some: PKG=./operators RUN=TestReduce
	@$(RARE_GC) $(GOTEST) -record bin/short-tests -- -short $(PARALLEL) $(ONLY_RUN) $(if $(filter ./...,$(PKG)),$(SHORT),$(PKG))

check: ## before a commit: gofmt, vet, house rules, short tests, simulator
	@bad=$$(gofmt -l .); test -z "$$bad" || { echo "not formatted, run gofmt -w on:"; echo "$$bad"; exit 1; }
	go vet ./...
	go test ./internal/lint
	go test -short ./...
	go test ./sim -run '^TestSeed' -count=1 -seeds=$(or $(SEEDS),200)

# The linters and the compiler allocate much, so they get room to collect garbage less often.
lint: export GOGC = 400
lint: export GOMEMLIMIT = 5GiB
lint: compat lint-bench bin/ownnode.work ## house rules, golangci-lint, the API against the last release, and the Python in bench and tools
	go test ./internal/lint
	cd tools && go test ./discarded && go run ./discarded
	cd tools/testservers && go vet ./...
	go tool -modfile=tools/go.mod golangci-lint run ./...
	lint=$$(go tool -n -modfile=tools/go.mod golangci-lint) && cd kubernetes && $$lint run --config ../.golangci.yml ./... && \
		cd ../tools && $$lint run --config ../.golangci.yml ./discarded && \
		cd .. && GOWORK=$(CURDIR)/bin/ownnode.work $$lint run ./examples/ownnode

# mypy takes one folder at a time, because several have a run.py.
BENCH_PYTHON = $(sort $(dir $(shell git -C bench ls-files '*.py')))

.PHONY: lint-bench
lint-bench:
	python3 -m venv bin/pylint && bin/pylint/bin/pip install -q --no-compile ruff mypy 'psycopg>=3.2'
	cd bench && ../bin/pylint/bin/ruff check $(BENCH_PYTHON) && ../bin/pylint/bin/ruff format --check $(BENCH_PYTHON)
	cd bench && for folder in $(BENCH_PYTHON); do ../bin/pylint/bin/mypy $$folder*.py || exit 1; done
	cd tools/limits && ../../bin/pylint/bin/ruff check . && ../../bin/pylint/bin/ruff format --check . && ../../bin/pylint/bin/mypy .
	cd tools/views && ../../bin/pylint/bin/ruff check . && ../../bin/pylint/bin/ruff format --check . && ../../bin/pylint/bin/mypy .

# Packages with goroutines, locks or atomics of their own, and those that run whole jobs. Elsewhere there is nothing to race.
RACY = $(shell git grep -lE '^[[:space:]]*go [a-z]|\.Go.func|sync\.|atomic\.' -- '*.go' ':!*_test.go' ':!bench' ':!chaos' ':!sim' \
         ':!tools' ':!deploy' ':!kubernetes' ':!examples' ':!internal/lint' | xargs -n1 dirname | sort -u | sed 's|^|./|') ./local ./node

# Of those, the engine and the node, where goroutines share the most. The race detector needs all packages compiled again.
CONCURRENT = ./connectors/kafka ./connectors/files ./local ./node ./actors/... ./cluster/... ./checkpoint/... ./state/disk/... ./web/... \
             ./metrics/... ./connectors/kit ./node/logging ./node/crashguard ./node/internal/leader ./node/internal/tables

race: ## the engine's short tests, or those of PKG=, under the race detector; needs a C compiler
	@CGO_ENABLED=1 $(RARE_GC) $(GOTEST) -- -race -short -timeout 30m $(PARALLEL) $(ONLY_RUN) $(if $(filter command line,$(origin PKG)),$(PKG),$(CONCURRENT))

servers: bin/s3server bin/kafka bin/iceberg databases java17

# The long tests mostly wait for servers and timeouts, so twice as many packages run as there are cores.
# With AFTER=bin/short-tests, it leaves out what the last `make test` has run completely. `make test-large` runs those at full size.
# SLOW=skip leaves out the tests of `make test-slow`, and SLOW=run runs only those, unless RUN names others.
SLOW_FLAG = $(if $(filter-out skip run,$(SLOW)),$(error SLOW=$(SLOW) is unknown: use skip or run))$(if $(SLOW),-$(SLOW) '^($(SLOW_NAMES))$$')
LONGEST = ./connectors/kafka ./node ./chaos ./connectors/iceberg ./connectors/database ./connectors/files ./node/sqlsuite
test-all: servers ## all Go tests, with real servers; needs Maven, Java 25, Python and root on Debian
	@WEIR_S3_SERVER=$(CURDIR)/bin/s3server WEIR_TEST_KAFKA_JARS=$(CURDIR)/bin/kafka WEIR_TEST_ICEBERG=$(CURDIR)/bin/iceberg WEIR_TEST_DATABASES=1 \
		$(GOTEST) $(if $(AFTER),-after $(AFTER)) -slowest 10 -- -count=1 -timeout 30m -p $$((2 * $(CORES))) $(SLOW_FLAG) \
		$(ONLY_RUN) $(if $(filter ./...,$(PKG)),$(LONGEST)) $(PKG)

test-suite: $(call targets-of,test) ## list the further suites, or run one: NAME=python
	@$(call list-unless-named,test,mk/suites.mk)

bench: $(call targets-of,bench) ## list the benchmarks, or run one: NAME=ratios
	@$(call list-unless-named,bench,mk/bench.mk)

docs: ## regenerate the reference pages of the manual
	go test ./connectors/pipeline ./internal/formats ./internal/lint ./node/cli ./node/settings ./sql/table ./web \
		-run '^Test[A-Za-z]*Reference$$|ConfigDoc' -rewrite

docs-site: bin/docs-site bin/docs-site-npm ## build the manual as a site, in out/site; needs Python 3.14 and npm
	bin/docs-site/bin/python tools/site/build.py

dist: ## build archives, packages and an image in dist/: PLATFORMS=linux/amd64 VERSION=1.2.3; needs pip
	rm -f dist/weir_* dist/SHA256SUMS
	cd deploy/packaging && go run . -platforms "$(PLATFORMS)" -version "$(VERSION)"

# Rebuilds sql/worker/java/worker.jar, which is committed, after a change to its sources. Needs Java 25.
java-worker:
	rm -rf bin/java-worker && mkdir -p bin/java-worker/fallback
	cd sql/worker/java && javac --release 11 -g:source,lines -d $(CURDIR)/bin/java-worker $$(find api src -name '*.java')
	cd sql/worker/java && javac --release 11 -g:source,lines -cp $(CURDIR)/bin/java-worker -d $(CURDIR)/bin/java-worker/fallback $$(find fallback -name '*.java')
	cd sql/worker/java && find . -name '*.java' | LC_ALL=C sort | xargs cat | sha256sum | cut -c1-64 > $(CURDIR)/bin/java-worker/sources.sha256
	jar --create --no-manifest --date 2026-01-01T00:00:00Z --file sql/worker/java/worker.jar -C bin/java-worker .

# A target without a slash in its name is not a file.
.PHONY: $(shell sed -n 's/^\([a-z][a-z-]*\):.*/\1/p' $(MAKEFILE_LIST))
