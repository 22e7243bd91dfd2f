package objectstore

// State says whether this database owns a store, or why it does not.
type State string

// The states of a store.
const (
	Owner         State = "owner"
	Unchecked     State = "unchecked"
	Watching      State = "watching"
	Unreachable   State = "unreachable"
	InQuestion    State = "lineage_in_question"
	Restored      State = "restored"
	Superseded    State = "superseded"
	OtherOwner    State = "other_owner"
	Shared        State = "shared"
	WrongPlace    State = "wrong_place"
	MarkerMissing State = "marker_missing"
)

const (
	takeOver  = `run "waybill documents take-over".`
	ownPrefix = "Give this database its own prefix in WAYBILL_DOCUMENT_STORE. If the documents are this database's, " + takeOver
)

var explanations = map[State][2]string{
	Owner:       {"this database owns the store", ""},
	Unchecked:   {"no worker has checked ownership recently", "Start a worker."},
	Watching:    {"the database server or the marker has changed, so workers watch for another owner", "Wait 30 seconds."},
	Unreachable: {"workers cannot read or write the marker " + MarkerKey, "Check the bucket and the credentials. The workers' log has the error."},
	InQuestion: {
		"the database may be a copy or a restore",
		`If it replaces the original, run "waybill recovery begin" or "waybill recovery dismiss", then ` + takeOver,
	},
	Restored:      {"the database was restored, copied or moved after it proved ownership", "If it replaces the original, " + takeOver},
	Superseded:    {"another copy of this database has advanced the marker", ownPrefix},
	OtherOwner:    {"the marker belongs to another database", ownPrefix},
	Shared:        {"the store has objects of labels that this database does not know", ownPrefix},
	WrongPlace:    {"the store has none of this database's existing objects", "Correct WAYBILL_DOCUMENT_STORE. To use this store anyway, " + takeOver},
	MarkerMissing: {"the marker " + MarkerKey + " has been deleted", "If no other database uses the store, " + takeOver},
}

// Explain returns what the state means, and what an operator should do about it.
func (s State) Explain() (meaning, remedy string) { return explanations[s][0], explanations[s][1] }

// Temporary reports whether a running worker leaves the state without an operator.
func (s State) Temporary() bool { return s == Unchecked || s == Watching }

// err returns nil for Owner.
func (s State) err() error {
	switch s {
	case Owner:
		return nil
	case Unreachable:
		return errUnreachable
	default:
		return notOwner{s}
	}
}

type notOwner struct{ state State }

func (notOwner) Unwrap() error { return ErrNotOwner }

func (e notOwner) Error() string {
	meaning, remedy := e.state.Explain()
	return ErrNotOwner.Error() + ": " + meaning + ". " + remedy
}
