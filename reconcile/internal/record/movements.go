package record

// Movements is how one invoice changed a prepaid account, in minor units. The balance rose by TopUps - Charges + Refunds.
type Movements struct {
	// TopUps is net of withdrawals.
	TopUps  int64 `json:"top_ups"`
	Charges int64 `json:"charges"`
	Refunds int64 `json:"refunds"`
}
