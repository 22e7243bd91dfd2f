PREFIX ?= /usr/local
PLATFORMS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64
NFPM_VERSION := v2.49.1
NFPM := $(CACHE)/nfpm-$(NFPM_VERSION)/nfpm

##@ Package

install: bin/waybill ## Install waybill, its manual and shell completion under PREFIX (default /usr/local)
	scripts/install bin/waybill $(DESTDIR)$(PREFIX)

dist: bin/waybill $(NFPM) ## Build archives, Debian packages and checksums for PLATFORMS into dist/
	rm -rf dist
	for platform in $(PLATFORMS); do \
		GOOS=$${platform%/*} GOARCH=$${platform#*/} $(GOBUILD) -o dist/waybill ./cmd/waybill && \
		NFPM=$(NFPM) scripts/package dist/waybill $(VERSION) $$platform || exit; \
	done
	rm dist/waybill
	cd dist && $$(command -v sha256sum || echo shasum -a 256) waybill_* > SHA256SUMS

$(NFPM):
	GOBIN=$(@D) go install github.com/goreleaser/nfpm/v2/cmd/nfpm@$(NFPM_VERSION)
