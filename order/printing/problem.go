package printing

import "uuid"

// Problem says why a label cannot be printed.
type Problem struct {
	// Index is the position of ID in [Request.IDs], from 0.
	Index  int
	ID     uuid.UUID
	Reason Reason

	// Detail is a sentence for the user. It contains no personal data.
	Detail string
}

// Reason is the code of a problem.
type Reason string

// The reasons why a label cannot be printed. Only Pending can end without further action.
const (
	NotFound     Reason = "not_found"
	Duplicate    Reason = "duplicate"
	Pending      Reason = "pending"
	NotPurchased Reason = "not_purchased"
	Discarded    Reason = "discarded"
	Voided       Reason = "voided"
	Voiding      Reason = "voiding"
	Replaced     Reason = "replaced"
	NoDocument   Reason = "no_document"
	Expired      Reason = "expired"
	Incompatible Reason = "incompatible"
	Unreadable   Reason = "unreadable"
)
