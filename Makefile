# Waybill's tasks; `make help` lists them. Each needs Go, and `make test` a C compiler; what else
# they need they find, or install, or say how.

# The service needs this Go; an older one that is installed fetches it by itself.
export GOTOOLCHAIN := go1.27.3

# Which packages `make test` tests: make test PACKAGES="./outbox/... ./client"
PACKAGES ?= ./...

# More flags for go test: make test TESTFLAGS="-run TestAccept -v"
TESTFLAGS ?=

# Where one machine carries everything, programs that do more at a time, and interrupt each other less, get a fifth
# more done: docs/operating.md, "Overload".
BATCH := $(shell chrt --batch 0 true 2>/dev/null && echo chrt --batch 0)

VERSION := $(shell git describe --tags --always --dirty 2>/dev/null || echo unknown)
GOBUILD := CGO_ENABLED=0 go build -trimpath -ldflags "-s -w -X waybill/internal/platform/command.Version=$(VERSION)"

# The linter takes minutes to build, so it is kept outside of the working copy.
LINT_VERSION := 2.15.0

# The scanner for known vulnerabilities, and the advisories it knows: raise both before a release.
VULN_VERSION := v1.9.0
VULNDB_VERSION := v0.0.0-20261105234957-e22db6528018

CACHE := $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/waybill
LINT := $(CACHE)/golangci-lint-$(LINT_VERSION)
VULNDB := $(CACHE)/vulndb-$(VULNDB_VERSION)

.DEFAULT_GOAL := help

.PHONY: help
help: ## Show this list
	@awk -F ':.*## ' '/^[a-z0-9\/-]+:.*## / { printf "%-16s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

.PHONY: demo
demo: bin/waybill ## Buy labels through timeouts and crashes, and verify that each is charged once
	@bin/waybill demo

.PHONY: run
run: build ## Run the service in the foreground; state is kept in run/. SAMPLE=1 adds sample data
	@bin/waybill run $(if $(SAMPLE),--sample)

.PHONY: build
build: ## Build all programs into bin/
	$(GOBUILD) -o bin/ ./cmd/... ./client/example

# What starts goroutines, or serves several, and is tested with the race detector. It takes six times the processor time,
# and says nothing of the rest. The programs of the end-to-end tests are made of these, and raced themselves by make chaos.
CONCURRENT := outbox outbox/internal/% internal/httpapi internal/cli/api internal/platform/pgcluster migrations webhook internal/worker% internal/cli/dev caller carrier/sim/simserver carrier/usps internal/cli/carriersim \
	document carrier/internal/% internal/platform/groupcommit test/load test/testdb
# Asked for once, and only if it is needed.
TESTED = $(eval TESTED := $(shell go list $(PACKAGES)))$(TESTED)
# In the order from above: who takes longest begins.
RACED = $(strip $(foreach p,$(CONCURRENT),$(filter waybill/$(p),$(TESTED))))
# Of this one only what copies the lines while the next are read.
COPIER = $(filter waybill/reconcile/store,$(TESTED))
# The end-to-end tests have the machine to themselves.
ALONE = $(filter %/e2e,$(TESTED))
UNRACED = $(filter-out $(RACED) $(ALONE),$(TESTED))

.PHONY: test
test: bin/dev ## Run the tests (or only PACKAGES) on a private Postgres
	$(BATCH) bin/dev postgres -- $(MAKE) --no-print-directory -j 2 test-alone

# Two of these at a time: while one is linked, the other computes. What takes longest begins.
.PHONY: test-raced test-unraced test-crash test-alone
# The race detector waits for a second at every program's end, for races there. Nothing of ours runs on: goleak looks.
test-raced: export GORACE := atexit_sleep_ms=0
test-raced:
	$(if $(RACED),go test -race -parallel 4 -shuffle=on $(TESTFLAGS) $(RACED))
	$(if $(COPIER),go test -race -run '^TestCop(ied|y)' $(TESTFLAGS) $(COPIER))

test-unraced:
	$(if $(UNRACED),go test -shuffle=on $(TESTFLAGS) $(UNRACED))

test-crash:
	$(if $(filter ./...,$(PACKAGES)),go test -tags faultinject -shuffle=on $(TESTFLAGS) ./test/crash ./internal/platform/fault)

# Not shuffled: each has a service of its own, and those that take longest begin early.
test-alone: test-raced test-crash test-unraced
	$(if $(ALONE),go test $(TESTFLAGS) $(ALONE))

.PHONY: crash
crash: bin/dev ## Run the full crash matrix
	$(BATCH) bin/dev postgres -- go test -tags faultinject ./test/crash -count=1 -v -timeout 3h -args -full
	$(BATCH) bin/dev postgres -- go test -tags faultinject ./test/e2e -run '^TestEveryPointKillsTheProcess$$' -count=1 -v -timeout 20m

# How make chaos goes about it: a seed decides everything, and 0 takes one from the clock; CLASS is
# keyed, lookup, blind, or empty for all of them at once; WORLD=1 has USPS, EasyPost and FedEx as they speak;
# DURATION=0 is the short run of make test; RACE= does without the race detector.
SEED ?= 0
DURATION ?= 3m
CLASS ?=
WORLD ?=
RACE ?= -race

.PHONY: chaos
chaos: ## Inject random process, network and disk faults for DURATION (SEED=, CLASS=, CARRIER=)
	@mkdir -p run/chaos
	go test $(RACE) ./test/e2e -run '^TestChaos$$' -count=1 -v -timeout 24h -artifacts -outputdir run/chaos \
		-args -chaos.seed=$(SEED) -chaos.duration=$(DURATION) -chaos.class=$(CLASS) $(if $(WORLD),-chaos.world) -chaos.carrier=$(CARRIER)

# Only some of them: make mutants MUTANTS="lease|COMMIT". Which of them another test finds as well, which
# it need not: make mutants BY=TestProperties
MUTANTS ?=
BY ?=

.PHONY: mutants
mutants: bin/dev ## Check that the tests catch each bug listed in test/mutants
	$(BATCH) bin/dev postgres -- go test ./test/mutants -run '^TestEveryMutantIsFound$$' -count=1 -v -timeout 30m \
		-args -plant -mutants='$(MUTANTS)' -by='$(BY)'

# The long explorations too: make model MODELFLAGS=-all
MODELFLAGS ?=

.PHONY: model
model: ## Model-check the purchase protocol (1 minute)
	cd test/model && go test -run '^TestEveryVariant$$' -count=1 -timeout 30m -args -explore $(MODELFLAGS)

.PHONY: postgres-faults
postgres-faults: bin/dev ## Test a full disk, fsync failures and a restore (5 minutes; the disk test needs root)
	$(BATCH) bin/dev postgres -- go test -tags postgresfaults -timeout 15m -count=1 -run 'TestFlush|TestDiskFull|TestRestore' $(TESTFLAGS) ./test/e2e

.PHONY: pgbouncer
pgbouncer: bin/dev ## The whole end-to-end suite with all programs behind PgBouncer in transaction mode (2 minutes)
	$(BATCH) bin/dev postgres -- go test ./test/e2e -count=1 -timeout 20m $(TESTFLAGS) -args -pooler

# How long make overload offers twice the capacity; all of it takes five times as long and more.
OVERLOAD ?= 60s

.PHONY: overload
overload: ## Test overload and a carrier outage; needs an idle machine (6 minutes)
	@mkdir -p run/overload
	$(BATCH) go test -tags overload ./test/e2e -run '^TestOverload$$' -count=1 -v -timeout 60m -artifacts -outputdir run/overload \
		-args -overload.duration=$(OVERLOAD)

# Only some parts of make bench: make bench ONLY=capacity. More of its flags: make bench BENCHFLAGS="--clients=128";
# bin/bench --help lists them.
ONLY ?=
BENCHFLAGS ?=

# How long make bench offers 2,000 orders a second: make bench ONLY=peak PEAK=10m
PEAK ?= 1m

.PHONY: bench
bench: build bin/bench seaweed ## Run the benchmarks; needs an idle Linux machine
	@$(MAKE) -s $(RELEASED)
	$(BATCH) bin/bench --against=$(RELEASED)/bin --peak=$(PEAK) $(if $(ONLY),--only=$(ONLY)) $(BENCHFLAGS)

# A module of its own: what the service is compared with is none of its dependencies.
.PHONY: bin/bench
bin/bench:
	cd bench && go mod tidy -diff && go vet ./... && go test ./... && go build -o ../bin/bench . && go build -o ../bin/bench-dbos ./dbos && go build -o ../bin/bench-carrier ./carrier

# How many invoice lines, and labels, make bench-reconcile begins with; it then takes twice as many.
LINES ?= 200000

.PHONY: bench-reconcile
bench-reconcile: bin/dev ## Time a first run of LINES lines, and a night on that history and on a tenth of it (1 minute)
	$(BATCH) bin/dev postgres -- go test -tags size ./internal/cli/reconcile -run '^TestSize$$' -count=1 -v -timeout 60m -args -size.lines=$(LINES)

# How long make fuzz stays with each target.
FUZZTIME ?= 20s

.PHONY: fuzz
fuzz: ## Fuzz every parser for FUZZTIME
	FUZZTIME=$(FUZZTIME) scripts/fuzz

.PHONY: verify
verify: vet lint tidy vuln test ## Run vet, lint, tidy, vuln and test

.PHONY: lint
lint: $(LINT) ## Run the linters
	$(LINT) run
	@# The remaining suites and the benchmark are linted only where they differ from the release.
	$(LINT) run --new-from-rev=$(RELEASE) --build-tags=faultinject,overload,postgresfaults,size ./test/crash ./test/e2e ./internal/cli/reconcile
	cd bench && $(LINT) run --new-from-rev=$(RELEASE)

.PHONY: fmt
fmt: $(LINT) ## Format the code
	$(LINT) fmt

.PHONY: vet
vet: ## Run go vet
	go vet ./...

.PHONY: vuln
vuln: $(VULNDB) ## Fail if the code reaches a known vulnerability (67 MB of advisories, fetched once)
	go run golang.org/x/vuln/cmd/govulncheck@$(VULN_VERSION) -db file://$(VULNDB) ./...

.PHONY: tidy
tidy: ## Fail if go.mod is not tidy
	go mod tidy -diff

.PHONY: db/schema
db/schema: ## Regenerate migrations/schema.sql
	go test ./migrations -run '^TestSchemaFile$$' -count=1 -update

.PHONY: tools
tools: bin/dev $(LINT) ## Install the test dependencies in advance
	bin/dev tools

.PHONY: clean
clean: ## Remove build output and the state of make run
	@! kill -0 $$(head -1 run/postgres/data/postmaster.pid 2>/dev/null) 2>/dev/null || \
		{ echo "make run is still up, and would lose its database: end it with Ctrl-C, then make clean" >&2; exit 1; }
	@[ ! -L run/postgres ] || rm -rf "$$(readlink run/postgres)"
	rm -rf bin dist run

# Always asked for: the go command knows best whether it is up to date.
.PHONY: bin/dev
bin/dev:
	@go build -o bin/dev ./cmd/dev

# An installed linter of the same version will do.
$(LINT):
	@mkdir -p $(CACHE)
	@for found in "$$(command -v golangci-lint)" "$$(go env GOPATH)/bin/golangci-lint"; do \
		if [ -x "$$found" ] && "$$found" version 2>/dev/null | grep -q 'version v\?$(LINT_VERSION) .*go1\.27'; then \
			ln -sf "$$found" $(LINT); exit 0; \
		fi; \
	done; \
	echo "building golangci-lint $(LINT_VERSION), once"; \
	dir=$$(mktemp -d) && \
	GOBIN="$$dir" go install github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v$(LINT_VERSION) && \
	mv "$$dir/golangci-lint" $(LINT) && rmdir "$$dir"

# The advisories are a module, so its proxy is all that a scan needs.
$(VULNDB):
	@mkdir -p $(CACHE)
	go run ./tools/vulndb $(VULNDB_VERSION) $(VULNDB)

# Suites and tasks with their own set-up.
include $(wildcard make/*.mk)
