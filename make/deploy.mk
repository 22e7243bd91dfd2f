KUBERNETES := $(CACHE)/kubernetes
PROMETHEUS := $(CACHE)/prometheus

.PHONY: test-deploy
test-deploy: build $(KUBERNETES) $(PROMETHEUS) ## Test the alerts, and the Helm chart against a real kube-apiserver; needs micromamba
	$(PROMETHEUS)/usr/bin/promtool test rules deploy/alerts_test.yml
	PATH="$(CURDIR)/bin:$(KUBERNETES)/bin:$$PATH" bin/dev postgres -- go test -tags helm -count=1 $(TESTFLAGS) ./test/helm

$(KUBERNETES):
	micromamba create -q -y -p $@ -c conda-forge kubernetes-helm=4.2 kubernetes-server=1.34 kubernetes-client=1.34 etcd

# Unpacked rather than installed, because the package would start a server.
$(PROMETHEUS):
	rm -rf $@.tmp && mkdir -p $@.tmp
	cd $@.tmp && { apt-get download -qq prometheus || { apt-get update -qq && apt-get download -qq prometheus; }; } && dpkg-deb -x *.deb .
	mv $@.tmp $@
