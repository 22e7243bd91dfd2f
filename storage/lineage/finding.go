package lineage

import "strings"

// finding is a cause for holding purchases. The zero value is none. A stored reason starts with its finding's text.
type finding struct {
	text   string
	remedy Remedy

	// suspicion is true if a witness can still refute the finding.
	suspicion bool
}

// Remedy is the one command that fits a reason. Advice introduces it, and Caution, which may be empty, says
// when it would be wrong.
type Remedy struct{ Advice, Command, Caution string }

// String returns the remedy as lines of text.
func (r Remedy) String() string {
	return strings.TrimSpace(r.Advice + "\n    " + r.Command + "\n" + r.Caution)
}

// StoreAhead is the reason for [Raise] if a document store's marker is ahead of the database.
const StoreAhead = "another copy of this database, or a later state of it, has used the document store"

const (
	begin   = `waybill recovery begin --lost-since TIME --actor "$USER" --why 'commits were lost'`
	dismiss = `waybill recovery dismiss --actor "$USER" --why 'nothing was lost'`

	otherServer = "the database runs on another server, and may be a copy"

	testCopy = `If it is a copy for testing, first give it sandbox accounts and its own store, and disable its webhook endpoints. ` +
		`Then run "waybill recovery dismiss".`

	lastHeartbeat = "; its last heartbeat was at "
)

// The database has lost commits, or probably has.
var (
	missingCommit = finding{
		text:   "the database lacks a commit that it had acknowledged",
		remedy: Remedy{Advice: "Commits were lost. Begin a recovery:", Command: begin},
	}
	soldAlready = finding{
		text:   "the database has no record of a label that a carrier has sold",
		remedy: Remedy{"The database was restored from a backup, or is a copy. If it replaces the original, begin a recovery:", begin, testCopy},
	}
	storeAhead = finding{
		text: StoreAhead,
		remedy: Remedy{
			"This database lacks the original's latest commits. Only if it replaces the original, begin a recovery:", begin, testCopy,
		},
	}
	restored = finding{
		text: "the database appears to have been restored from a backup",
		remedy: Remedy{
			"Commits were probably lost. Begin a recovery:", begin,
			`Only if you know that nothing was restored, as after a long outage, run "waybill recovery dismiss" instead.`,
		},
		suspicion: true,
	}
	asynchronous = finding{
		text: "the database was promoted or restored without synchronous replication",
		remedy: Remedy{
			"Commits may have been lost. Begin a recovery:", begin,
			`Only if the standby had caught up with a primary that was shut down cleanly, run "waybill recovery dismiss" instead.`,
		},
		suspicion: true,
	}
)

// The database may be a copy.
var (
	copyRemedy = Remedy{
		"If this was a planned move, and the original took no order after it was copied, resume purchases:", dismiss,
		`If it replaces an original that did take later orders, run "waybill recovery begin --lost-since TIME" instead.` + "\n" + testCopy,
	}
	// A dump is often a backup, so the command that cannot buy a label twice comes first.
	otherDatabase = finding{
		text: "the database was loaded from a dump, made from a template or moved to another cluster",
		remedy: Remedy{
			"If this is a restored backup, or you are unsure, begin a recovery:", begin,
			`Only if this was a planned move, and the original took no order after it was copied, run "waybill recovery dismiss" instead.` + "\n" + testCopy,
		},
	}
	otherURL    = finding{text: otherServer + ", because DATABASE_URL has changed too", remedy: copyRemedy, suspicion: true}
	unwitnessed = finding{
		text: otherServer + ", because nothing confirms that it has the latest commits",
		remedy: Remedy{
			"Waybill cannot tell a crash from a restored snapshot. If you know that nobody restored one, resume purchases:", dismiss,
			`After a restore, that would buy labels twice. Run "waybill recovery begin --lost-since TIME" instead.`,
		},
		suspicion: true,
	}
)

// awaitingWitness ends by itself.
var awaitingWitness = finding{
	text:   "the database server has restarted, and a process that was using it has not reported yet",
	remedy: Remedy{Advice: "Workers wait up to 20 seconds for that process. Then check again:", Command: "waybill recovery status"},
}

// Temporary reports whether a running worker withdraws a reason within seconds, without an operator.
func Temporary(reason string) bool { return strings.HasPrefix(reason, awaitingWitness.text) }

// findingOf returns the finding of a stored reason. One that another release wrote may have none of these texts.
func findingOf(reason string) finding {
	for _, f := range []finding{missingCommit, soldAlready, storeAhead, restored, asynchronous, otherDatabase, otherURL, unwitnessed, awaitingWitness} {
		if strings.HasPrefix(reason, f.text) {
			return f
		}
	}
	return finding{text: reason, remedy: copyRemedy}
}

// RemedyFor returns the remedy for the reason of a question.
func RemedyFor(reason string) Remedy {
	remedy := findingOf(reason).remedy
	if _, at, found := strings.Cut(reason, lastHeartbeat); found {
		remedy.Command, remedy.Caution = strings.Replace(remedy.Command, "TIME", at, 1), strings.Replace(remedy.Caution, "TIME", at, 1)
	} else if strings.Contains(remedy.String(), "TIME") {
		remedy.Caution = strings.TrimSpace("Replace TIME with the time of the backup, or an earlier one.\n" + remedy.Caution)
	}
	return remedy
}
