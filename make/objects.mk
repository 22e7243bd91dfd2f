.PHONY: objects
objects: bin/dev seaweed ## Test document storage against a real S3 server
	bin/dev postgres -- go test -tags objects -count=1 -run '^TestObjectStorage' $(TESTFLAGS) ./test/e2e
