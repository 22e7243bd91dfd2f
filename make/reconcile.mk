.PHONY: test-reconcile
test-reconcile: bin/dev seaweed ## Reconcile from OpenSSH and SeaweedFS, and after a round trip through LibreOffice
	scripts/need /usr/sbin/sshd openssh-server
	scripts/need soffice libreoffice-calc-nogui
	@[ "$$(id -u)" != 0 ] || mkdir -p /run/sshd # sshd needs it when started by root
	bin/dev postgres -- go test -tags integration -count=1 -run '^TestIntegration' $(TESTFLAGS) ./internal/cli/reconcile
