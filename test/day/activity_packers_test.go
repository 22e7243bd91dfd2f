package day

// packers order one label at a time and wait for it. Some use the API key of the shop's waves.
func packers(a *activity) error {
	for i, at := range a.spread(scaled(30), 0, 0.97) {
		o := a.parcel([]string{station, station, shop}[i%3], postal)
		o.Waits = true
		a.at(at, func() error { return a.place(o) })
	}
	return nil
}
