package carrierhttp

import "strings"

// SuggestConfirmation completes the reason for refusing a recipient's address that the carrier does not know. Any other
// changes that the next order needs are given in also.
func SuggestConfirmation(reason string, also ...string) string {
	const maxReason = 190 // bytes; it leaves room for the remedy in a message of 300
	changes := strings.Join(append([]string{"ship_to_confirmed: true"}, also...), " and ")
	reason = strings.ToValidUTF8(reason[:min(len(reason), maxReason)], "")
	return join(reason, ". ", "If ship_to is correct, order the next label_version with "+changes+".")
}
