PG ?= 18

# Under root, the server runs as another user, who cannot read root's home directory.
PG_PREFIX := $(if $(filter 0,$(shell id -u)),/var/cache/waybill,$(CACHE))/postgresql-$(PG)

.PHONY: test-postgres
test-postgres: $(PG_PREFIX)/bin/postgres ## Run make test on PostgreSQL version PG (14 to 18), from conda-forge
	env -u DATABASE_URL -u WAYBILL_TEST_DATABASE_URL -u INITDB_TEMPLATE WAYBILL_POSTGRES_BIN=$(PG_PREFIX)/bin \
		$(MAKE) --no-print-directory test

$(PG_PREFIX)/bin/postgres:
	@command -v micromamba >/dev/null || { \
		echo 'Install micromamba, or run: WAYBILL_POSTGRES_BIN=/path/to/postgresql/bin make test' >&2; exit 1; }
	micromamba create -q -y -p $(PG_PREFIX) --override-channels -c conda-forge postgresql=$(PG)
