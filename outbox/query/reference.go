package query

import (
	"crypto/sha256"
	"encoding/base32"
	"encoding/binary"
	"fmt"
	"strings"

	"waybill/carrier"
)

// Installation is the name that references and carrier keys contain, so that two installations can share an account at a
// carrier. A new database gets six random characters, which all of its backups share. A database that was created
// before release 0.9.0 has the empty name.
//
// An intent keeps the reference that it was accepted with, and its carrier keys take the name from that reference.
type Installation string

// InstallationSQL reads the name that new orders get.
const InstallationSQL = `(SELECT name FROM installation)`

// A reference has 28 characters, of which the third tells its form. X and Y are not in the base32hex alphabet.
const (
	referenceLength = 28
	nameLength      = 6

	numericPrefix = "WB"
	textPrefix    = "WBX"
	namedPrefix   = "WBY"
)

const alphabet = "0123456789ABCDEFGHIJKLMNOPQRSTUV"

var base32hex = base32.NewEncoding(alphabet).WithPadding(base32.NoPadding)

// Reference returns the parcel's name at the carrier, which consists of capital letters and digits. It depends only on the
// installation and the parcel, so it is the same after a restore.
func (n Installation) Reference(p Parcel) string {
	if n == "" && p.OrderText == "" {
		var b [16]byte
		binary.BigEndian.PutUint64(b[:8], uint64(p.OrderID))       //nolint:gosec // G115: positive.
		binary.BigEndian.PutUint32(b[8:12], uint32(p.ParcelNo))    //nolint:gosec // G115: positive.
		binary.BigEndian.PutUint32(b[12:], uint32(p.LabelVersion)) //nolint:gosec // G115: positive.
		return numericPrefix + base32hex.EncodeToString(b[:])
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%d:%d:%d:%s%s", p.ParcelNo, p.LabelVersion, len(p.Shop), p.Shop, p.Order()))
	hash := base32hex.EncodeToString(sum[:])
	if n == "" {
		return (textPrefix + hash)[:referenceLength]
	}
	return withCheck((namedPrefix + string(n) + hash)[:referenceLength-1])
}

// withCheck appends a character that reveals any one mistyped character of a named reference.
func withCheck(text string) string {
	sum := 0
	for i, r := range text[len(namedPrefix):] {
		sum += (2*i + 1) * strings.IndexRune(alphabet, r)
	}
	return text + string(alphabet[sum&31])
}

// Mistyped reports whether a reference names an installation, but is not one that Waybill has made.
func Mistyped(reference string) bool {
	return InstallationOf(reference) != "" && withCheck(reference[:referenceLength-1]) != reference
}

// InstallationOf returns the name in a reference.
func InstallationOf(reference string) Installation {
	if len(reference) != referenceLength || reference[:len(namedPrefix)] != namedPrefix {
		return ""
	}
	return Installation(reference[len(namedPrefix):][:nameLength])
}

// PurchaseKey returns the carrier key of the purchase that a caller has ordered under its idempotency key. It includes the
// caller, so that equal keys of two callers are two purchases.
func (n Installation) PurchaseKey(caller, key string, generation int) string {
	return carrier.FormatKey(n.qualify(caller)+":"+key, generation)
}

// VoidKey returns the carrier key of that purchase's void. It has a prefix that no purchase's key can have. A suffix would
// not do, because callers choose how their keys end. The key changes after a refusal, which a keyed carrier would otherwise replay.
func (n Installation) VoidKey(caller, key string, refusals int) string {
	if refusals > 0 {
		return fmt.Sprintf("carrier::void%d:%s:%s", refusals+1, n.qualify(caller), key)
	}
	return "carrier::void:" + n.qualify(caller) + ":" + key
}

func (n Installation) qualify(caller string) string {
	if n == "" {
		return caller
	}
	return string(n) + ":" + caller
}
