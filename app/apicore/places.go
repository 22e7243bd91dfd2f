package apicore

// Places limits how many requests may do something at once.
type Places chan struct{}

// NewPlaces returns n free places.
func NewPlaces(n int) Places { return make(Places, n) }

// Take takes a place, or reports that none is free.
func (p Places) Take() bool {
	select {
	case p <- struct{}{}:
		return true
	default:
		return false
	}
}

// Leave frees a place.
func (p Places) Leave() { <-p }
