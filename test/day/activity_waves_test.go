package day

// waves keep the postal account at its limit all day. The marketplace's waves are smaller and arrive
// later, so serving them in order of arrival or at random would be unfair.
func waves(a *activity) error {
	for _, wave := range []struct {
		caller string
		at     float64
		size   int
	}{
		{shop, 0.01, 110},
		{marketplace, 0.05, 30},
		{shop, 0.55, 45},
		{marketplace, 0.6, 20},
	} {
		orders := a.parcelsFor(scaled(wave.size), wave.caller, postal)
		a.at(a.between(wave.at, wave.at+0.02), func() error { return a.placeBatches(orders) })
	}
	return nil
}
