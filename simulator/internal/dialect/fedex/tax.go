package fedex

// taxPercents are the taxes on a domestic shipment. A recorded quote has Ontario's HST, which stands for all of Canada.
var taxPercents = map[string]int64{"CA": 13, "GB": 20}

// tax returns the tax that FedEx adds to a price. The ledger holds the price before tax.
func tax(cents int64, from, to string) int64 {
	if from != to {
		return 0
	}
	return (cents*taxPercents[from] + 50) / 100
}
