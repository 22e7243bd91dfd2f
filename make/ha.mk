FAULTS ?= 21

.PHONY: ha
ha: ## Fail over a Patroni cluster FAULTS times under load (Linux, 8 minutes)
	go test -tags ha ./test/e2e -run '^TestHighAvailability$$' -count=1 -v -timeout 2h $(TESTFLAGS) -args -ha.faults=$(FAULTS)
