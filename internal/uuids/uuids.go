// Package uuids adds the two operations of RFC 9562 that the standard package uuid lacks.
package uuids

import (
	"crypto/sha1" //nolint:gosec // Version 5 prescribes SHA-1, and the result is not a secret.
	"encoding/binary"
	"time"
	"uuid"
)

// NewV5 derives a UUID from a name in a namespace (section 5.5).
func NewV5(namespace uuid.UUID, name string) uuid.UUID {
	sum := sha1.Sum(append(namespace[:], name...)) //nolint:gosec // See the import.
	id := uuid.UUID(sum[:16])
	id[6] = id[6]&0x0f | 0x50 // version
	id[8] = id[8]&0x3f | 0x80 // variant
	return id
}

// Time returns when [uuid.NewV7] created an id, or false if the id has another version. Later ids have later times.
func Time(id uuid.UUID) (time.Time, bool) {
	// The id begins with 48 bits of milliseconds, 4 bits of version, and a fraction of a millisecond in 12 bits (section 6.2).
	head := binary.BigEndian.Uint64(id[:8])
	fraction := time.Duration(head&0xfff) * time.Millisecond >> 12
	return time.UnixMilli(int64(head >> 16)).Add(fraction), id[6]>>4 == 7
}
