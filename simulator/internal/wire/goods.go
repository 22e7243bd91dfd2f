package wire

import "strings"

// MaxGroundOnlyGrams is the limit of 30 kg for limited quantities and small batteries, rounded up to a tenth of a pound.
const MaxGroundOnlyGrams = 30_028

// SoftPackaging reports whether a code for USPS packaging names an envelope or a soft pack.
func SoftPackaging(code string) bool {
	code = strings.ToLower(code)
	return strings.Contains(code, "envelope") || strings.Contains(code, "soft") || OneOf(code, "card letter flat")
}
