// Package waybill embeds the example configuration, so that an installed binary can write it.
// The Go client is package waybill/client.
package waybill

import "embed"

// StarterConfig holds the files that "waybill init" writes.
//
//go:embed carriers.yaml carriers.example.yaml deploy/waybill.env deploy/reconcile.yaml
var StarterConfig embed.FS
