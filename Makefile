# Run `make help` for the list of targets.

# Programs and tests use one build mode, so each package compiles once.
export CGO_ENABLED := 0
# The linker discards debug information, so the compiler need not produce it.
export GOFLAGS := $(sort $(GOFLAGS) -trimpath -gcflags=all=-dwarf=false)

VERSION := $(shell cat internal/command/VERSION)
STAMP := -X waybill/internal/command
GOBUILD := go build -ldflags "-s -w $(STAMP).buildVersion=$(VERSION) $(STAMP).sourceChecksum=$$(scripts/source-checksum)"

# Batch scheduling on Linux saves about 20% when many processes share few cores.
BATCH := $(shell chrt --batch 0 true 2>/dev/null && echo chrt --batch 0)
WITH_POSTGRES := $(BATCH) bin/dev postgres --

include make/tools.mk

# Tests have small heaps. By default they would spend about 25% of their CPU time collecting garbage.
LESS_GC := GOGC=400

# GOTEST runs tests uncached on a private Postgres, and ends with a count. The empty -skip includes the long tests.
TEST_RUNNER = $(LESS_GC) $(WITH_POSTGRES) $(GOTESTSUM) --format-hide-empty-pkg
GOTEST_FLAGS := -count=1 -vet=off -timeout=30m
GOTEST = $(TEST_RUNNER) -- $(GOTEST_FLAGS) -skip=

.DEFAULT_GOAL := help
.NOTPARALLEL:

##@ Run

help: ## Show this list
	@awk -F ':.*## ' '/^##@/ { print "\n" substr($$0, 5) } /^[a-z\/-]+:.*## / { printf "  %-16s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

demo: ## Buy labels through timeouts and crashes, and verify that each is charged once
	@echo "Building Waybill. The first build takes a few minutes."
	@$(MAKE) --no-print-directory bin/waybill
	@bin/waybill demo

run: build ## Run the service with its state in run/ (SAMPLE=1 adds sample data)
	@bin/waybill run $(if $(SAMPLE),--sample)

build: ## Build all programs into bin/
	$(GOBUILD) -o bin/ ./cmd/... ./client/example

bin/waybill bin/dev:
	@$(GOBUILD) -o $@ ./cmd/$(@F)

clean: ## Remove build output and the state of make run
	@! kill -0 $$(head -1 run/postgres/data/postmaster.pid 2>/dev/null) 2>/dev/null || \
		{ echo "make run is still using its database. Stop it with Ctrl-C first." >&2; exit 1; }
	@[ ! -L run/postgres ] || rm -rf "$$(readlink run/postgres)"
	rm -rf bin dist run

##@ Test

PACKAGES ?= ./...

# The slowest packages start first, so that none is left to run alone at the end.
SLOWEST := ./outbox ./test/e2e ./app/cli/reconcile ./app/console ./app/httpapi
test: test-tools ## Run the quick tier: all packages and end-to-end tests (PACKAGES=, TESTFLAGS=)
	@$(TEST_RUNNER) --raw-command -- scripts/test-packages '$(PACKAGES:./...=$(SLOWEST) ./...)' \
		$(GOTEST_FLAGS) -shuffle=on $(TESTFLAGS)

SUITES := test-race test-crash test-long compat drills conformance objects test-reconcile test-browser \
	test-deploy test-install ha test-archive test-kafka day bench

# ALL_SUITES lists the suites of this run, so that each can leave out the tests that another one runs.
test-all: FAULTS = 3
test-all: test ## Run make test and every suite in the "Full tier" group, and print the time of each (WITHOUT=ha)
	@ALL_SUITES='$(filter-out $(WITHOUT),$(SUITES))' FAULTS=$(FAULTS) DAY=$(DAY) BENCHFLAGS='$(BENCHFLAGS)' VENDOR_DATA='$(VENDOR_DATA)' RECORDINGS='$(RECORDINGS)' \
		scripts/timed $(filter-out $(WITHOUT),$(SUITES))

##@ Check

verify: vet lint tidy vuln test ## Run vet, lint, tidy, vuln and test

vet: ## Run go vet
	go vet ./...

# Some suites and the benchmark are older than their lint rules, so only their changes are linted.
# Git must follow their renames, which it stops doing above a number of files.
LINT_BASE := d895741
FOLLOW_RENAMES := GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=diff.renameLimit GIT_CONFIG_VALUE_0=100000
lint: $(LINT) $(PYTHON_LINT) ## Run the linters
	$(LINT) run
	$(FOLLOW_RENAMES) $(LINT) run --new-from-rev=$(LINT_BASE) --build-tags=faultinject,overload,postgresfaults,size ./test/crash ./test/e2e ./app/cli/reconcile ./internal/fault
	cd bench && $(FOLLOW_RENAMES) $(LINT) run --new-from-rev=$(LINT_BASE)
	$(PYTHON_LINT)/bin/ruff check --no-cache examples/connector
	$(PYTHON_LINT)/bin/ruff format --no-cache --diff examples/connector
	$(PYTHON_LINT)/bin/mypy --strict --python-version=3.10 --cache-dir=/dev/null examples/connector

fmt: $(LINT) $(PYTHON_LINT) ## Format the code
	$(LINT) fmt
	$(PYTHON_LINT)/bin/ruff format --no-cache examples/connector

tidy: ## Check that go.mod is tidy
	go mod tidy -diff

vuln: $(VULNDB) ## Check that the code reaches no known vulnerability
	go run golang.org/x/vuln/cmd/govulncheck@$(VULN_VERSION) -db file://$(VULNDB) ./...

db/schema: ## Regenerate migrations/schema.sql
	go test ./migrations -run '^TestSchemaFile$$' -count=1 -update

GENERATED := app/grpcapi/waybillv1
WITH_PLUGINS = PATH="$(CURDIR)/bin:$(dir $(PROTOC_GEN_GO_GRPC)):$$PATH"

# The plugin has the version of the protobuf library in go.mod.
bin/protoc-gen-go: go.mod
	go build -o $@ google.golang.org/protobuf/cmd/protoc-gen-go

proto: $(BUF) $(PROTOC_GEN_GO_GRPC) bin/protoc-gen-go ## Format proto/ and regenerate its Go code
	$(BUF) format -w proto
	$(WITH_PLUGINS) $(BUF) generate proto --template proto/buf.gen.yaml --clean -o $(GENERATED)

# The underscore hides the second copy from the go command.
lint-proto: $(BUF) $(PROTOC_GEN_GO_GRPC) bin/protoc-gen-go ## Lint proto/, and check that its Go code is current
	$(BUF) lint proto
	$(BUF) format --diff --exit-code proto
	$(WITH_PLUGINS) $(BUF) generate proto --template proto/buf.gen.yaml --clean -o bin/_generated
	diff -r bin/_generated $(GENERATED) || { echo 'The generated code is out of date. Run make proto.' >&2; exit 1; }

include make/suites.mk make/compat.mk make/stress.mk make/dist.mk

# Every target in make help is phony. So are the programs, because Go decides what to rebuild.
.PHONY: $(shell awk -F : '/^[a-z\/-]+:/ { print $$1 }' $(MAKEFILE_LIST)) bin/waybill bin/dev
