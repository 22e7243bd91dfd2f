package evaluate

// mode says what an evaluation reads, and what becomes of its result. [Session.modeOf] derives it from the request, and
// all later code decides by the mode alone.
type mode int

const (
	// preview examines everything and saves nothing. It serves a dry run, and a run for a day before the latest one.
	preview mode = iota
	// isolatedPreview is a preview that ignores stored invoices and decisions.
	isolatedPreview
	// fullBooks computes the amounts of the books from everything, and saves nothing.
	fullBooks
	// incrementalBooks computes those amounts from the checkpoint and what differs from it.
	incrementalBooks
	// fullRun examines everything in one snapshot, saves the result and discards the checkpoint.
	fullRun
	// incrementalRun examines what has changed since the checkpoint in short transactions, and saves the result and a new checkpoint.
	incrementalRun
	// refreshRun is an incremental run that leaves the last day's purchases to the night, because a person is waiting.
	refreshRun
)

// modeOf returns the mode of a request. lookBack is true if a later day has already been evaluated.
func (s *Session) modeOf(r Request, lookBack bool) mode {
	switch {
	case s.mode == Isolated:
		return isolatedPreview
	case r.Books && r.Incremental:
		return incrementalBooks
	case r.Books:
		return fullBooks
	case s.mode == DryRun, lookBack:
		return preview
	case !r.Incremental:
		return fullRun
	case r.refresh:
		return refreshRun
	default:
		return incrementalRun
	}
}

// saves reports whether the result is stored.
func (m mode) saves() bool { return m == fullRun || m.checkpoints() }

// checkpoints reports whether the evaluation stores a checkpoint, with the results that the next one carries over.
func (m mode) checkpoints() bool { return m == incrementalRun || m == refreshRun }

// resumes reports whether the evaluation starts from the checkpoint, if there is a usable one.
func (m mode) resumes() bool { return m == incrementalBooks || m.checkpoints() }

// forBooks reports whether the outcome has the amounts of the books. Waybill's own records are not checked then.
func (m mode) forBooks() bool { return m == fullBooks || m == incrementalBooks }

// addsCosts reports whether the amounts of the books are computed, for the outcome or for the checkpoint.
func (m mode) addsCosts() bool { return m.forBooks() || m.checkpoints() }
