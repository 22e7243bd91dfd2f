package objectstore

// step is what a check does after it has read the marker.
type step int

const (
	refuse  step = iota // The state says why.
	claim               // No database has ever owned the store.
	watch               // Advance only if the marker stays as it is for watchFor.
	advance             // Replace the token.
)

// judge compares the marker with the database's record of it.
func judge(r record, m marker) (step, State) {
	switch {
	case m == marker{} && r.confirmed.Generation == 0:
		return claim, Owner
	case r.restored():
		return refuse, Restored
	case m == marker{}:
		return refuse, MarkerMissing
	case m.Owner != r.confirmed.Owner:
		return refuse, OtherOwner
	case m.Generation < r.confirmed.Generation:
		// A write that had timed out arrived late, or the bucket was restored.
		return watch, Watching
	case m != r.confirmed && m != r.pending():
		return refuse, Superseded
	case r.server != r.current.server:
		// This may be a copy that is so fresh that the original has not advanced the marker yet.
		return watch, Watching
	default:
		return advance, Owner
	}
}
