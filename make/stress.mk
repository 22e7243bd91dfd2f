##@ On demand

crash: bin/dev ## Run the full crash matrix; required after a change to the purchase path
	$(LESS_GC) $(WITH_POSTGRES) go test -tags faultinject ./test/crash -skip= -count=1 -v -timeout 3h -args -full
	$(WITH_POSTGRES) go test -tags faultinject ./test/e2e -run '^TestEveryPointKillsTheProcess$$' -count=1 -v -timeout 20m

# SEED=0 takes a seed from the clock. DURATION=0 is the short run. RACE= turns the race detector off.
SEED ?= 0
DURATION ?= 3m
RACE ?= -race
LOAD ?= 1
chaos: c-compiler ## Inject random process and network faults (DURATION=, SEED=, LOAD=, CLASS=, CARRIER=, WORLD=1)
	@mkdir -p run/chaos
	$(if $(RACE),CGO_ENABLED=1) go test $(RACE) ./test/e2e -run '^TestChaos$$' -count=1 -v -timeout 24h -artifacts -outputdir run/chaos \
		-args -chaos.seed=$(SEED) -chaos.duration=$(DURATION) -chaos.load=$(LOAD) -chaos.class=$(CLASS) $(if $(WORLD),-chaos.world) -chaos.carrier=$(CARRIER)

mutants: bin/dev ## Check that the tests catch each planted bug (MUTANTS=regexp; BY=test tries another test)
	$(LESS_GC) $(WITH_POSTGRES) go test ./test/mutants -run '^TestEveryMutantIsFound$$' -count=1 -v -timeout 3h \
		-args -plant -mutants='$(MUTANTS)' -by='$(BY)'

model: ## Model-check the purchase protocol (MODELFLAGS=-all adds the long searches)
	cd test/model && go test -run '^TestEveryVariant$$' -count=1 -timeout 30m -args -explore $(MODELFLAGS)

fuzz: ## Fuzz every parser (FUZZTIME=20s)
	scripts/fuzz

postgres-faults: test-tools ## Test a full disk (needs root), failing flushes and a restore
	$(GOTEST) -tags postgresfaults -run 'TestFlush|TestDiskFull|TestRestore' ./test/e2e $(TESTFLAGS)

pgbouncer: test-tools c-compiler ## Run the end-to-end and cost tests behind PgBouncer
	$(GOTEST) -p 1 ./test/e2e ./test/cost $(TESTFLAGS) -args -pooler

test-postgres: $(PG_PREFIX)/bin/postgres ## Run test, test-crash and test-long on another PostgreSQL (PG=15 to 18)
	env -u DATABASE_URL -u WAYBILL_TEST_DATABASE_URL -u INITDB_TEMPLATE WAYBILL_POSTGRES_BIN=$(PG_PREFIX)/bin \
		$(MAKE) --no-print-directory test $(if $(filter ./...,$(PACKAGES)),test-crash test-long)

##@ Measure (on an idle Linux machine)

PEAK ?= 1m
test-all: BENCHFLAGS = --short
bench: build bin/bench seaweed $(lastword $(RELEASE_TREES)) $(PROMETHEUS) ## Run the benchmarks (ONLY=hour, PEAK=1m, BENCHFLAGS=--help; --short in make test-all)
	$(BATCH) bin/bench --against=$(lastword $(RELEASE_TREES))/bin --prometheus=$(PROMETHEUS)/usr/bin/prometheus --peak=$(PEAK) \
		$(if $(ONLY),--only=$(ONLY)) $(BENCHFLAGS)

# The benchmark is a separate module, so that the systems it compares are not dependencies of Waybill.
bin/bench:
	cd bench && go mod tidy -diff && go vet ./... && go test ./... && go build -o ../bin/bench . && \
		go build -o ../bin/bench-dbos ./dbos && go build -o ../bin/bench-carrier ./carrier

LINES ?= 200000
PARCELS ?= 1000000
bench-reconcile: bin/dev ## Time a first reconciliation, a later night and a close (LINES=200000), and one large night (PARCELS=1000000)
	$(WITH_POSTGRES) go test -tags size ./app/cli/reconcile -run '^TestSize$$' -count=1 -v -timeout 60m -args -size.lines=$(LINES)
	$(WITH_POSTGRES) go test -tags size ./app/cli/reconcile -run '^TestLargeNight$$' -count=1 -v -timeout 60m -args -size.parcels=$(PARCELS)

OVERLOAD ?= 60s
overload: ## Offer twice the capacity, then take the carrier down (OVERLOAD=60s)
	@mkdir -p run/overload
	$(BATCH) go test -tags overload ./test/e2e -run '^TestOverload$$' -count=1 -v -timeout 60m -artifacts -outputdir run/overload \
		-args -overload.duration=$(OVERLOAD)
