SEAWEED = $(HOME)/.cache/waybill/seaweedfs

.PHONY: seaweed
seaweed: ## Install SeaweedFS, the S3 server of the integration tests
	@command -v weed >/dev/null || test -x $(SEAWEED)/bin/weed || { \
		command -v micromamba >/dev/null || { echo 'Put weed (SeaweedFS) or micromamba on the PATH.' >&2; exit 1; }; \
		micromamba create -q -y -p $(SEAWEED) -c conda-forge seaweedfs=4.18; }
