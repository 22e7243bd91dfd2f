// Package position lets a frequent query skip the finished work at the start of a queue's index.
//
// While any session holds a snapshot, as pg_dump does, Postgres can neither remove a finished row nor mark its index entry
// as dead. A query that starts at the beginning of the index then visits every row that has finished since.
//
// A queue has lanes, each of which is a range of an index in the order of a timestamp, its key. A [Tracker] remembers for each
// lane a key before which no row is waiting. It does that in two ways:
//
//   - A scan reads every lane from its start, and counts the dead rows and index pages on the way. If there are few, the
//     queue has no positions, and its queries run as if this package did not exist. Otherwise the next scan waits in proportion
//     to that count, so that scans take about 0.5% of the time, but at most [MaxRest].
//   - Between two scans, frequent steps move each position up to the lane's oldest row.
//
// A position never passes the time at which an open transaction locked the queue's table for writing. A row whose key comes
// from clock_timestamp() or [Key] is therefore never skipped, however long its transaction waits before or after the write.
// now() is not such a key, because it is the start of the transaction. A row that appears with an older key is found by
// the next scan, or sooner after [Tracker.Rewind].
//
// If the database's clock is set back, the next step moves the positions back too. A query that cannot wait for that step
// uses [Dated.Corrected].
//
// Positions are kept in the process and only save time. After any error, queries read from the start again.
package position

import (
	"maps"
	"time"
)

const (
	// restPerRow is the rest that one dead row or index page earns. Reading one takes under a microsecond.
	restPerRow = 150 * time.Microsecond

	// MaxRest leaves time for the scan itself, so that any row is found within a minute.
	MaxRest = 45 * time.Second

	// ScanTimeout bounds a query that reads past the dead rows of several hours.
	ScanTimeout = 15 * time.Second
)

// Rest returns the pause between two scans that read the given number of rows.
func Rest(rows int) time.Duration { return min(time.Duration(rows)*restPerRow, MaxRest) }

// Key returns SQL for the key of a row that is due at a computed time. If that time has passed, the key is the time of the
// write, because a position may already be beyond the computed time. NULL stays NULL.
func Key(due string) string {
	return `CASE WHEN ` + due + ` IS NOT NULL THEN greatest(` + due + `, clock_timestamp()) END`
}

// Positions holds the key from which to read each lane. A lane without an entry has the zero time, which is its start.
// The map is nil while reading from the start is cheap. It must not be modified.
type Positions[L comparable] map[L]time.Time

// Dated holds positions together with their age, from which a step of the database's clock can be detected.
type Dated[L comparable] struct {
	Positions Positions[L]

	checkedAt time.Time
	now       func() time.Time
}

// Corrected returns positions that hide no row written up to databaseTime, which the caller has just read. It reports
// whether any had to move. That happens if the clock has been set back, or if the database took long to respond.
func (d Dated[L]) Corrected(databaseTime time.Time) (corrected Positions[L], moved bool) {
	earliest := databaseTime.Add(-d.now().Sub(d.checkedAt))
	for _, key := range d.Positions {
		if key.After(earliest) {
			return d.Positions.lowered(earliest), true
		}
	}
	return d.Positions, false
}

// lowered returns a copy in which no position is later than limit.
func (p Positions[L]) lowered(limit time.Time) Positions[L] {
	lowered := maps.Clone(p)
	for lane, key := range lowered {
		lowered[lane] = earlier(key, limit)
	}
	return lowered
}

// rewound returns positions that are no later than the given keys. Without positions, it returns none.
func (p Positions[L]) rewound(keys Positions[L]) Positions[L] {
	if p == nil || len(keys) == 0 {
		return p
	}
	rewound := maps.Clone(p)
	for lane, key := range keys {
		rewound.include(lane, key)
	}
	return rewound
}

// include makes sure that a lane is read from key or earlier.
func (p Positions[L]) include(lane L, key time.Time) {
	if current, ok := p[lane]; !ok || key.Before(current) {
		p[lane] = key
	}
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
