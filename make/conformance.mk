.PHONY: conformance
conformance: bin/dev ## Scan the simulator's labels; with VENDOR_DATA=DIR, check adapters against vendors' schemas and recordings
	scripts/need zbarimg zbar-tools pdftoppm poppler-utils
	SCAN_BARCODES=1 VENDOR_DATA=$(abspath $(VENDOR_DATA)) go test -count=1 $(TESTFLAGS) ./test/conformance
ifeq ($(VENDOR_DATA),)
	@echo 'VENDOR_DATA is not set: schemas and recordings were not checked.'
else
	VENDOR_DATA=$(abspath $(VENDOR_DATA)) bin/dev postgres -- go test -count=1 -run '^TestRecordedPurchases$$' $(TESTFLAGS) ./test/e2e
endif
