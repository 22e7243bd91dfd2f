##@ Full tier (run by make test-all)

# The race detector costs six times the CPU time, so it covers only the packages with concurrent code.
# make chaos applies it to the whole programs.
CONCURRENT := ./outbox/... ./webhook ./app/caller ./storage/document/... ./migrations ./reconcile/store \
	./carrier/internal/... ./simulator/... ./carrier/usps ./app/httpapi ./app/grpcapi ./order/printing \
	./internal/... ./app/worker/... ./app/cli/api ./app/cli/carriersim ./app/cli/dev \
	./test/load ./test/pgrig ./test/testdb
RACE_PACKAGES = $(PACKAGES:./...=$(CONCURRENT))

test-race: test-tools c-compiler ## Run the concurrent packages under the race detector (PACKAGES=)
	CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 $(GOTEST) -race -shuffle=on -parallel=4 $(RACE_PACKAGES) $(TESTFLAGS)

test-crash: test-tools ## Run the short crash matrix
	$(GOTEST) -tags faultinject -shuffle=on ./test/crash ./internal/fault $(TESTFLAGS)

LONG := $(shell grep '^Test' test/long-tests.txt | paste -sd '|' -)
LONG_PACKAGES = $(sort $(dir $(shell grep -rlE --include='*_test.go' '^func ($(LONG))\>' .)))

# make test-race includes the long tests of its packages.
RACED = $(if $(filter test-race,$(ALL_SUITES)),$(subst /.../,/%,$(RACE_PACKAGES:=/)))

# The end-to-end tests run alone, because they put real processes with short leases under load.
test-long: test-tools c-compiler python ## Run the tests in test/long-tests.txt, such as chaos and upgrades (WITHOUT=./test/e2e)
	scripts/need psql postgresql-client curl curl
	@$(GOTEST) -run '^($(LONG))$$' $(filter-out ./test/e2e/ $(RACED),$(LONG_PACKAGES)) $(TESTFLAGS)
ifeq ($(filter ./test/e2e,$(WITHOUT)),)
	@$(GOTEST) -run '^($(LONG))$$' ./test/e2e $(TESTFLAGS)
endif

# Only make conformance reads the vendors' files.
unexport VENDOR_DATA RECORDINGS
REFUSAL_REPORTS := '^(TestVendorsPurchasesAreAccepted|TestPublicAddressesAreAccepted)$$'
conformance: test-tools ## Scan barcodes; VENDOR_DATA=DIR checks vendors' files, RECORDINGS=DIR replays saved runs
	scripts/need zbarimg zbar-tools pdftoppm poppler-utils
	SCAN_BARCODES=1 RECORDINGS=$(abspath $(RECORDINGS)) VENDOR_DATA=$(abspath $(VENDOR_DATA)) $(GOTEST) -skip $(REFUSAL_REPORTS) ./test/conformance $(TESTFLAGS)
ifeq ($(VENDOR_DATA),)
	@echo 'VENDOR_DATA is not set: schemas and recordings were not checked.'
else
	VENDOR_DATA=$(abspath $(VENDOR_DATA)) $(GOTEST) -run '^TestRecordedPurchases$$' ./test/e2e $(TESTFLAGS)
	VENDOR_DATA=$(abspath $(VENDOR_DATA)) go test $(GOTEST_FLAGS) -v -run $(REFUSAL_REPORTS) ./test/conformance $(TESTFLAGS)
endif

objects: test-tools seaweed ## Test document storage on a real S3 server
	$(GOTEST) -tags objects -run '^TestObjectStorage' ./test/e2e $(TESTFLAGS)

test-archive: test-tools seaweed $(DUCKDB) ## Kill the archiver at each step, and check its files with DuckDB
	DUCKDB=$(DUCKDB)/bin/duckdb $(GOTEST) -tags faultinject -run '^TestArchive' ./test/e2e $(TESTFLAGS)

test-reconcile: test-tools seaweed ## Reconcile files from SFTP, S3 and LibreOffice; import journals into hledger
	scripts/need /usr/sbin/sshd openssh-server soffice libreoffice-calc-nogui hledger hledger
	@[ "$$(id -u)" != 0 ] || mkdir -p /run/sshd # sshd needs it when started by root
	$(GOTEST) -tags integration -run '^TestIntegration' ./app/cli/reconcile ./test/books $(TESTFLAGS)

# Without a real cluster, the other tests would only repeat make test and make test-long.
test-kafka: test-tools ## Read the Kafka topic with kcat (KAFKA_BROKERS=HOST:PORT runs every Kafka test on a real cluster)
	scripts/need kcat kcat
	$(GOTEST) -tags kcat $(if $(KAFKA_BROKERS),-run Kafka ./internal/kafka ./webhook ./app/cli/root,-run Kcat) ./test/e2e $(TESTFLAGS)

test-browser: bin/waybill bin/dev ## Test the console and the API reference in headless Chromium (SCREENSHOTS=DIR)
	scripts/need $(or $(CHROMIUM),chromium) chromium psql postgresql-client
	cd test/browser && npm ci --engine-strict --no-audit --no-fund --ignore-scripts
	bin/dev postgres -- node --test --test-reporter=spec --test-concurrency=1 test/browser/*.test.js

test-deploy: build test-tools $(KUBERNETES) $(HELM) $(PROMETHEUS) ## Test the alerts, and the Helm chart on a real kube-apiserver
	$(PROMETHEUS)/usr/bin/promtool test rules deploy/alerts_test.yml deploy/alerts_outages_test.yml
	PATH="$(CURDIR)/bin:$(dir $(HELM)):$(KUBERNETES)/bin:$$PATH" $(GOTEST) -tags helm ./test/helm $(TESTFLAGS)

test-install: $(GRPCURL) ## Install from a clone and the .deb, then run the demo and the manual's examples (Debian)
	scripts/need curl curl jq jq openssl openssl python3 python3 zsh zsh
	PATH="$$PATH:$(GRPCURL)/bin" go test -tags install -skip= -count=1 -timeout 20m ./test/install $(TESTFLAGS)

FAULTS ?= 21
ha: ## Fail over a Patroni cluster under load (Linux; FAULTS=21, or 3 in make test-all)
	go test -tags ha ./test/e2e -run '^TestHighAvailability$$' -count=1 -v -timeout 2h $(TESTFLAGS) -args -ha.faults=$(FAULTS)

# BIN names a directory with another build's api, worker and reconcile. The simulator is always this checkout's.
DAY ?= 3m
BIN = bin
test-all: DAY = 1m
day: bin/dev python ## Check every promise over a day in a warehouse (SEED=, BIN=DIR, DAY=3m, or 1m in make test-all)
	$(GOBUILD) -o bin/ ./cmd/carriersim $(if $(filter bin,$(BIN)),./cmd/api ./cmd/worker ./cmd/reconcile)
	$(WITH_POSTGRES) go test ./test/day -run '^TestDay$$' -count=1 -v -timeout 3h \
		-args -day.length=$(DAY) -day.seed=$(SEED) -day.bin=$(abspath $(BIN))
