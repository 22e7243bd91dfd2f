.PHONY: test-browser
test-browser: bin/waybill bin/dev ## Test the console in headless Chromium; SCREENSHOTS=DIR saves every page
	scripts/need $(or $(CHROMIUM),chromium) chromium npm npm psql postgresql-client
	cd test/browser && npm ci --no-audit --no-fund --ignore-scripts
	bin/dev postgres -- node --test --test-reporter=spec test/browser/console.test.js
