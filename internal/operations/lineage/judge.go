package lineage

import (
	"strings"
	"time"

	"waybill/internal/platform/columns"
)

// restoreGap separates a restarted standby from a restored backup: a server that started this long
// after the last heartbeat in its data cannot have been following the primary.
const restoreGap = 5 * time.Minute

// movedReason is the only reason that a witness can refute.
const movedReason = "the database runs on another server, and may be a copy"

// record is the row of database_lineage.
type record struct {
	server

	reason         string
	acknowledgedAt time.Time
}

func (r *record) columns() columns.List {
	return columns.List{
		columns.Read("identity", &r.identity),
		columns.Read("timeline", &r.timeline),
		columns.Read("synchronous", &r.synchronous),
		columns.Read("seen_at", &r.seenAt),
		columns.Read("place", &r.place),
		columns.Read("lost_reason", &r.reason),
		columns.Read("acknowledged_at", &r.acknowledgedAt),
	}
}

// witness is what a running worker knows that the database does not. The zero value knows nothing.
type witness struct {
	// present is true if the worker has committed a heartbeat, and behind if the database lacks it.
	present, behind bool

	// followed is true if the worker had verified another server. Its connections lead to the original,
	// so the server that they reach now is no copy.
	followed bool
}

// question returns why the lineage is in question, or "".
func (r *record) question(now server, w witness) string {
	cause := judge(r.server, now, w)
	switch {
	case w.followed && cause == "" && strings.HasPrefix(r.reason, movedReason):
		return "" // A worker that had just started saw the failover first.
	case r.reason != "" && !w.followed, cause == "":
		return r.reason
	default:
		return cause + "; its last heartbeat was at " + r.seenAt.UTC().Format(time.RFC3339)
	}
}

// judge returns the evidence of a copy or of lost commits, or "".
func judge(last, now server, w witness) string {
	promoted := last.timeline != now.timeline
	switch {
	case w.present && w.behind:
		return "the database lacks a commit that it had acknowledged"
	case last.identity == "":
		return ""
	case last.identity != now.identity:
		return "the database was loaded from a dump or moved to another cluster"
	case last.place.Database != 0 && last.place.Database != now.place.Database:
		return "the database was copied within its cluster"
	case promoted && !last.synchronous:
		return "the database was promoted or restored without synchronous replication"
	case w.present:
		return ""
	case promoted && now.place.StartedAt.Sub(last.seenAt) > restoreGap:
		return "the database appears to have been restored from a backup"
	case last.place.Database == 0 || !now.place.movedFrom(last.place):
		return ""
	case now.place.Endpoint != last.place.Endpoint, !promoted && !now.clean:
		// A failover and a rescheduled server keep their URL, and the latter was shut down cleanly.
		return movedReason
	default:
		return ""
	}
}
