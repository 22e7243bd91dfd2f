# The last release. Its programs, clients, configuration and data must keep working.
RELEASE := d895741
RELEASED := $(CACHE)/release-$(RELEASE)
APIDIFF_VERSION := v0.0.0-20261121134650-e1094eeca1b5
OASDIFF_VERSION := v1.39.0
APIDIFF := $(CACHE)/apidiff-$(APIDIFF_VERSION)/apidiff
OASDIFF := $(CACHE)/oasdiff-$(OASDIFF_VERSION)/oasdiff

.PHONY: compat
compat: build $(RELEASED) $(APIDIFF) $(OASDIFF) ## Upgrade from the last release; compare its Go API, HTTP contract and settings
	RELEASED=$(RELEASED) APIDIFF=$(APIDIFF) OASDIFF=$(OASDIFF) \
		bin/dev postgres -- go test -tags compat -count=1 -parallel 4 $(TESTFLAGS) ./test/compat
	RELEASED=$(RELEASED) bin/dev postgres -- go test -tags compat -count=1 -run TestReleasedRoles ./test/e2e

$(RELEASED):
	@git cat-file -e $(RELEASE) || { echo "make compat needs commit $(RELEASE): run git fetch --unshallow" >&2; exit 1; }
	rm -rf $@.tmp && mkdir -p $@.tmp
	git archive $(RELEASE) | tar -x -C $@.tmp
	$(MAKE) -C $@.tmp build VERSION=$(RELEASE)
	mv $@.tmp $@

$(APIDIFF):
	GOBIN=$(@D) go install golang.org/x/exp/cmd/apidiff@$(APIDIFF_VERSION)

$(OASDIFF):
	GOBIN=$(@D) go install github.com/oasdiff/oasdiff@$(OASDIFF_VERSION)
