package day

// reprints replace a label after the parcel is weighed again. Most void the previous version.
func reprints(a *activity) error {
	for i, at := range a.spread(scaled(6), 0.02, 0.8) {
		account := []string{postal, courier}[i%2]
		first, second := a.parcel(station, account), a.parcel(station, account)
		first.Waits, second.Waits = true, true
		second.Body.OrderID, second.Body.Version, second.Body.VoidPrevious = first.Body.OrderID, 2, i%3 != 2
		a.at(at, func() error {
			if err := a.place(first); err != nil || first.Printed == "" {
				return err // Without a label there is nothing to replace.
			}
			return a.place(second)
		})
	}
	return nil
}
