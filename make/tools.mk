# Tools and servers are installed on first use, in a cache that all checkouts share.
CACHE := $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/waybill

LINT_VERSION := 2.16.0
RUFF_VERSION := 0.16.9
MYPY_VERSION := 2.3.0
GOTESTSUM_VERSION := v1.13.0
BUF_VERSION := 1.76.0
HELM_VERSION := v4.3.3
KUBERNETES_VERSION := 1.34
SEAWEED_VERSION := 4.18
PROTOC_GEN_GO_GRPC_VERSION := v1.6.2
# Update the vulnerability scanner and its advisories before a release.
VULN_VERSION := v1.11.0
VULNDB_VERSION := v0.0.0-20261105234957-e22db6528018

LINT := $(CACHE)/golangci-lint-$(LINT_VERSION)
GOTESTSUM := $(CACHE)/gotestsum-$(GOTESTSUM_VERSION)/gotestsum
VULNDB := $(CACHE)/vulndb-$(VULNDB_VERSION)
KUBERNETES := $(CACHE)/kubernetes-$(KUBERNETES_VERSION)
HELM := $(CACHE)/helm-$(HELM_VERSION)/helm
BUF := $(CACHE)/buf-$(BUF_VERSION)/node_modules/.bin/buf
GRPCURL := $(CACHE)/grpcurl-1.9
PROTOC_GEN_GO_GRPC := $(CACHE)/protoc-gen-go-grpc-$(PROTOC_GEN_GO_GRPC_VERSION)/protoc-gen-go-grpc
PYTHON_LINT := $(CACHE)/ruff-$(RUFF_VERSION)-mypy-$(MYPY_VERSION)
DUCKDB := $(CACHE)/duckdb-1.5
PROMETHEUS := $(CACHE)/prometheus
SEAWEED := $(CACHE)/seaweedfs-$(SEAWEED_VERSION)
export PATH := $(PATH):$(SEAWEED)/bin

# Under root, Postgres runs as another user, who cannot read root's home directory.
PG ?= 18
PG_PREFIX := $(if $(filter 0,$(shell id -u)),/var/cache/waybill,$(CACHE))/postgresql-$(PG)

CONDA = { command -v micromamba >/dev/null || { echo 'Install micromamba first.' >&2; exit 1; }; } && \
	micromamba create -q -y --override-channels -c conda-forge -p

##@ Set up in advance (optional)

tools: test-tools $(LINT) ## Install the test runner, the linter, Postgres, PgBouncer and strace
	bin/dev tools

seaweed: ## Install SeaweedFS, the S3 server of the tests
	@command -v weed >/dev/null || { $(CONDA) $(SEAWEED) seaweedfs=$(SEAWEED_VERSION); }

test-tools: bin/dev $(GOTESTSUM)

# The example connector needs it.
python:
	@scripts/need python3 python3

c-compiler:
	@scripts/need $(firstword $(CC)) "gcc libc6-dev"

$(GOTESTSUM):
	GOBIN=$(@D) go install gotest.tools/gotestsum@$(GOTESTSUM_VERSION)

$(LINT):
	GOBIN=$(@D) go install github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v$(LINT_VERSION)
	mv $(@D)/golangci-lint $@

# The advisories are a Go module (67 MB), so a scan needs only the module proxy.
$(VULNDB):
	@mkdir -p $(@D)
	go run ./tools/vulndb $(VULNDB_VERSION) $@

$(PG_PREFIX)/bin/postgres:
	@$(CONDA) $(PG_PREFIX) postgresql=$(PG)

$(KUBERNETES):
	@$(CONDA) $@ kubernetes-server=$(KUBERNETES_VERSION) kubernetes-client=$(KUBERNETES_VERSION) etcd

$(HELM):
	GOBIN=$(@D) go install helm.sh/helm/v4/cmd/helm@$(HELM_VERSION)

$(BUF):
	npm install --prefix $(CACHE)/buf-$(BUF_VERSION) --no-audit --no-fund --ignore-scripts @bufbuild/buf@$(BUF_VERSION)

$(GRPCURL):
	@$(CONDA) $@ grpcurl=1.9

$(PYTHON_LINT):
	@$(CONDA) $@ ruff=$(RUFF_VERSION) mypy=$(MYPY_VERSION)

$(DUCKDB):
	@$(CONDA) $@ duckdb-cli=1.5

$(PROTOC_GEN_GO_GRPC):
	GOBIN=$(@D) go install google.golang.org/grpc/cmd/protoc-gen-go-grpc@$(PROTOC_GEN_GO_GRPC_VERSION)

# Unpacked rather than installed, because the package would start a server.
$(PROMETHEUS):
	rm -rf $@.tmp && mkdir -p $@.tmp
	cd $@.tmp && { apt-get download -qq prometheus || { apt-get update -qq && apt-get download -qq prometheus; }; } && dpkg-deb -x *.deb .
	mv $@.tmp $@
