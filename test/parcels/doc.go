// Package parcels plays generated sequences of orders, replacements, cancellations, voids and holds. After each step, it compares
// reads, lists, prints, waves and manifests with a model that shares no code with them.
package parcels
