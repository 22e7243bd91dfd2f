# The commits of releases 0.1 to 0.8.0, oldest first. This build must open the data of each.
# It is compared with the previous release only, whichever releases a command selects with RELEASES=.
PREVIOUS_COMMIT := 4a24100c
RELEASES := d895741 65a87fb e30978c4 e7ae5a9f 7c22a901 eb30429c 313967a8 $(PREVIOUS_COMMIT)
RELEASE_TREES := $(RELEASES:%=$(CACHE)/release-%)

# Without the history, the tests that need the previous release skip themselves.
PREVIOUS_TREE := $(shell git cat-file -e $(PREVIOUS_COMMIT) 2>/dev/null && echo $(CACHE)/release-$(PREVIOUS_COMMIT))
test-long chaos pgbouncer compat drills bench-reconcile: $(PREVIOUS_TREE)
test-long chaos pgbouncer compat drills bench-reconcile: export PREVIOUS_RELEASE = $(PREVIOUS_TREE)

APIDIFF_VERSION := v0.0.0-20261211212107-2c960c75c82f
OASDIFF_VERSION := v1.46.0
APIDIFF := $(CACHE)/apidiff-$(APIDIFF_VERSION)/apidiff
OASDIFF := $(CACHE)/oasdiff-$(OASDIFF_VERSION)/oasdiff

compat: build seaweed $(RELEASE_TREES) $(APIDIFF) $(OASDIFF) $(BUF) ## Open the data of each release; compare behaviour, contracts, settings and the Go client with the previous one (RELEASES=)
	RELEASE_TREES="$(RELEASE_TREES)" APIDIFF=$(APIDIFF) OASDIFF=$(OASDIFF) BUF=$(BUF) \
		$(WITH_POSTGRES) go test -vet=off -tags compat -count=1 -parallel 8 -timeout 30m -skip= $(TESTFLAGS) ./test/compat
	RELEASE_TREES="$(RELEASE_TREES)" $(WITH_POSTGRES) go test -vet=off -tags compat -count=1 -run TestReleasedRoles ./test/e2e

drills: build seaweed $(PG_PREFIX)/bin/postgres $(PROMETHEUS) ## Rehearse outages with their alerts, restores, copies, upgrades, changes of settings and a wave after a quiet day
	UPGRADE_BIN=$(PG_PREFIX)/bin PROMTOOL=$(PROMETHEUS)/usr/bin/promtool \
		$(WITH_POSTGRES) go test -vet=off -tags drills -count=1 -parallel 7 -timeout 30m -skip= $(TESTFLAGS) ./test/drills
ifeq ($(filter test-race test-long,$(ALL_SUITES)),)
	$(WITH_POSTGRES) go test -vet=off -count=1 -run ReadsTheBacklog ./outbox ./app/worker/riverpatch
endif

# A release is built with the installed Go, whichever version its own Makefile names.
$(sort $(RELEASE_TREES) $(PREVIOUS_TREE)): $(CACHE)/release-%:
	@git cat-file -e $* || { echo "Commit $* is missing: run git fetch --unshallow" >&2; exit 1; }
	rm -rf $@.tmp && mkdir -p $@.tmp
	git archive $* | tar -x -C $@.tmp
	$(MAKE) -C $@.tmp build VERSION=$* GOTOOLCHAIN=$$(go env GOTOOLCHAIN)
	mv $@.tmp $@

$(APIDIFF):
	GOBIN=$(@D) go install golang.org/x/exp/cmd/apidiff@$(APIDIFF_VERSION)

$(OASDIFF):
	GOBIN=$(@D) go install github.com/oasdiff/oasdiff@$(OASDIFF_VERSION)
