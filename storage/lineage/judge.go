package lineage

import (
	"slices"
	"time"
)

const (
	// longestFailover separates a failover from a restore, which look alike on synchronous storage. A server
	// that started this long after the last heartbeat in its data is taken for a restored backup.
	longestFailover = 5 * time.Minute

	// silence is how far a witness may lag the latest heartbeat. One that fell silent earlier did not see the end.
	silence = 15 * time.Second

	// reconnectWithin is how long a running process may need to reach a new server. PgBouncer retries after 15 seconds.
	reconnectWithin = 18 * time.Second
)

// evidence is everything that the decision depends on.
type evidence struct {
	last      record // the server that was last accepted
	now       server
	witnesses []testimony
	marker    Marker
}

// judge returns the cause for holding purchases, if there is one. The first rule that applies decides.
func judge(e evidence) finding {
	last, now, w := e.last.server, e.now, e.hear()
	if !e.changed() {
		return w.loss
	}
	moved, promoted := now.place.movedFrom(last.place), now.promotedSince(last)
	// A copy on another port of the same host looks the same as a change of port, so that needs further evidence.
	sameURL := now.place.Endpoint == last.place.Endpoint ||
		now.clean && now.place.onlyPortDiffers(last.place) && (w.marker || last.declared)
	// Both a failover of the storage and a restored snapshot look like this.
	crashedElsewhere := moved && !promoted && !now.clean
	switch {
	case w.loss != finding{}:
		return w.loss

	// Is it a copy? A process that followed the database here shows that this server replaces the original.
	case now.otherDatabaseThan(last):
		return otherDatabase
	case moved && !sameURL && !w.followed:
		return otherURL

	// Has it lost commits? An asynchronous standby may lack only the last few, so every process must account for its own.
	case promoted && !last.synchronous && !last.declared && (w.unaccounted || !w.confirmed()):
		return asynchronous
	case w.confirmed():
		return finding{}
	case e.marker.Unexplained, promoted && !now.streamed, crashedElsewhere && now.place.StartedAt.Sub(w.lastSeen) > longestFailover:
		return restored
	case crashedElsewhere && !last.declared:
		return unwitnessed

	// Inference comes last, so a process that may still be running gets time to contradict it.
	case w.unaccounted && now.seenAt.Sub(w.firstArrival) < reconnectWithin:
		return awaitingWitness
	}
	return finding{}
}

// changed reports whether a server has been accepted, and has restarted or been replaced since.
func (e evidence) changed() bool { return e.last.identity != "" && !e.now.sameRunAs(e.last.server) }

// reason returns why the lineage is in question, or "". A stored reason stays until an operator acknowledges
// it, except that a witness can refute a suspicion. Workers often see a new server before the witnesses do.
func (e evidence) reason() string {
	found, stored := judge(e), e.stored()
	switch {
	case stored != "" && !e.undecided(), stored != "" && found == awaitingWitness:
		return stored
	case found == finding{} && e.hear().confirmed():
		return ""
	case found == finding{}:
		return stored
	case !e.changed():
		// Workers had accepted this server, so its heartbeats say nothing about when the loss began.
		return found.text
	default:
		return found.text + lastHeartbeat + e.last.seenAt.UTC().Format(time.RFC3339)
	}
}

// stored returns the reason that an earlier check has left. A wait for a witness is left out, because each
// check decides that again.
func (e evidence) stored() string {
	if Temporary(e.last.reason) {
		return ""
	}
	return e.last.reason
}

// undecided reports whether the server has changed, and further evidence can still matter.
func (e evidence) undecided() bool {
	return e.changed() && (e.stored() == "" || findingOf(e.stored()).suspicion)
}

// hearing is what the witnesses say together.
type hearing struct {
	// loss is set if a witness remembers a commit that the database lacks.
	loss finding

	// followed is true if a process used the last server until its end, and finds its commits on the new one.
	// marker is true if the document store confirms the same.
	followed, marker bool

	// unaccounted is true if a process was running at the end, and has not proved that its last commit survived.
	unaccounted bool

	// lastSeen is the latest heartbeat from before the change.
	lastSeen time.Time

	// firstArrival is the first heartbeat on the new server. Without one, it is the server's start.
	firstArrival time.Time
}

func (h hearing) confirmed() bool { return h.followed || h.marker }

func (e evidence) hear() hearing {
	h := hearing{lastSeen: e.last.seenAt}
	var arrivals []time.Time
	if e.marker.Ahead {
		h.loss = storeAhead
	}
	from, to := e.last.place.StartedAt, e.now.place.StartedAt
	for _, t := range e.witnesses {
		if t.MissedAt.After(e.last.acknowledgedAt) {
			h.loss = missingCommit
		}
		if at := t.lastBefore(to); slices.ContainsFunc(t.Servers, from.Equal) && at.After(h.lastSeen) {
			h.lastSeen = at
		}
		if t.isOn(to) {
			arrivals = append(arrivals, t.ArrivedAt)
		}
	}
	if h.firstArrival = to; len(arrivals) > 0 {
		h.firstArrival = slices.MinFunc(arrivals, time.Time.Compare)
	}
	sawTheEnd := func(at time.Time) bool { return h.lastSeen.Sub(at) <= silence }
	for _, t := range e.witnesses {
		if slices.ContainsFunc(t.Servers, from.Equal) && sawTheEnd(t.lastBefore(to)) {
			h.followed = h.followed || t.isOn(to)
			if t.isOn(to) && !slices.ContainsFunc(t.Proved, from.Equal) || !t.isOn(to) && !t.Stopped {
				h.unaccounted = true
			}
		}
	}
	h.marker = !e.marker.ConfirmsAt.IsZero() && sawTheEnd(e.marker.ConfirmsAt)
	return h
}

// differ reports whether two values are both known and differ. A value that appears or disappears is no change.
func differ[T comparable](a, b T) bool {
	var unknown T
	return a != unknown && b != unknown && a != b
}
