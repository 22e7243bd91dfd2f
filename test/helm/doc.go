// Package helm tests the Helm chart. Run it with make test-deploy.
package helm
