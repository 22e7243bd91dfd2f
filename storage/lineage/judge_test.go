package lineage

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var (
	seen          = time.Date(2026, 3, 1, 2, 0, 0, 0, time.UTC)
	firstStart    = seen.Add(-time.Hour)
	secondStart   = seen.Add(time.Minute)
	bothServers   = []time.Time{firstStart, secondStart}
	originalPlace = place{StartedAt: firstStart, Database: 5, Host: "10.0.0.1", Port: "5432", Endpoint: "db:5432"}
)

// fact changes the evidence of a clean restart in place, at which all processes were restarted.
type fact func(*evidence)

// How the database is set up.
func synchronous(e *evidence) { e.last.synchronous = true }
func declared(e *evidence)    { e.last.declared = true }
func superuser(e *evidence)   { e.last.place.Directory, e.now.place.Directory = "/data", "/data" }
func hidden(s *server) {
	s.identity, s.timeline, s.positions, s.streamed, s.clean = "2", "", false, false, false
}
func aurora(e *evidence) { hidden(&e.last.server); hidden(&e.now) }
func neon(e *evidence) {
	e.last.place.Volume, e.now.place.Volume, e.last.synchronous, e.now.clean = "a", "a", true, false
}

// What happens to the server.
func crashed(e *evidence)    { e.now.clean = false }
func elsewhere(e *evidence)  { e.now.place.Host = "10.0.0.2" }
func newPort(e *evidence)    { e.now.place.Port, e.now.place.Endpoint = "5433", "db:5433" }
func newURL(e *evidence)     { e.now.place.Endpoint = "staging:5432" }
func newFiles(e *evidence)   { e.now.place.Directory = "/copy" }
func newVolume(e *evidence)  { e.now.place.Volume = "b" }
func replayed(e *evidence)   { e.now.timeline, e.now.clean = "2", false }
func promoted(e *evidence)   { replayed(e); elsewhere(e); e.now.streamed = true }
func daysLater(e *evidence)  { e.last.seenAt = seen.Add(-48 * time.Hour) }
func loaded(e *evidence)     { e.now.identity = "1/3" }
func newCluster(e *evidence) { e.now.identity = "9/2" }
func templated(e *evidence)  { e.now.place.StartedAt, e.now.place.Database = firstStart, 6 }

// What the witnesses say.
func with(t testimony) fact { return func(e *evidence) { e.witnesses = append(e.witnesses, t) } }

var (
	follower = with(testimony{Servers: bothServers, Proved: bothServers, LeftAt: seen, SeenAt: secondStart})
	unsure   = with(testimony{Servers: bothServers, Proved: bothServers[1:], LeftAt: seen, SeenAt: secondStart})
	missing  = with(testimony{Servers: bothServers, LeftAt: seen, SeenAt: secondStart, MissedAt: secondStart})
	paused   = with(testimony{Servers: bothServers, Proved: bothServers, LeftAt: seen.Add(-time.Minute), SeenAt: secondStart})
	newcomer = with(testimony{Servers: bothServers[1:], Proved: bothServers[1:], SeenAt: secondStart})
	killed   = with(testimony{Servers: bothServers[:1], SeenAt: seen})
	longDead = with(testimony{Servers: bothServers[:1], SeenAt: seen.Add(-time.Minute)})
	stopped  = with(testimony{Servers: bothServers[:1], SeenAt: seen, Stopped: true})
)

func marker(e *evidence)      { e.marker.ConfirmsAt = seen.Add(-3 * time.Second) }
func staleMarker(e *evidence) { e.marker.ConfirmsAt = seen.Add(-time.Hour) }
func unexplained(e *evidence) { e.marker.Unexplained = true }
func markerAhead(e *evidence) { e.marker.Ahead = true }
func acknowledged(e *evidence) {
	e.last.server, e.last.acknowledgedAt = server{}, secondStart.Add(time.Minute)
}

func happen(facts ...fact) evidence {
	original := server{identity: "1/2", timeline: "1", seenAt: seen, positions: true, clean: true, place: originalPlace}
	e := evidence{last: record{server: original}, now: original}
	e.now.place.StartedAt, e.now.seenAt = secondStart, secondStart.Add(time.Minute)
	for _, f := range facts {
		f(&e)
	}
	return e
}

func TestLosslessEventsResume(t *testing.T) {
	t.Parallel()
	for name, facts := range map[string][]fact{
		"Restart":                          {},
		"PowerLoss":                        {crashed, daysLater},
		"NewProxy":                         {crashed, newURL},
		"Rescheduled":                      {elsewhere, daysLater},
		"PrivateServerOnANewPort":          {superuser, newPort},
		"NodeLost/Witness":                 {elsewhere, crashed, unsure, killed},
		"NodeLost/Marker":                  {elsewhere, crashed, marker, killed},
		"NodeLost/Declared":                {elsewhere, crashed, declared, killed},
		"NodeLost/DeclaredAndOnlyAPIsRan":  {elsewhere, crashed, declared, daysLater, killed},
		"NodeLost/WitnessWithAnotherURL":   {elsewhere, crashed, newURL, follower},
		"NodeLost/WitnessAndAStrayUpload":  {elsewhere, crashed, follower, unexplained},
		"NewPort/Marker":                   {newPort, marker},
		"NewPort/Declared":                 {newPort, declared, daysLater},
		"SynchronousFailover":              {synchronous, promoted, killed},
		"SynchronousSwitchoverDaysLater":   {synchronous, promoted, daysLater},
		"DeclaredFailover":                 {declared, promoted, killed},
		"PromotionInPlace/Witness":         {synchronous, replayed, unsure},
		"AsynchronousSwitchover/Witnesses": {promoted, follower, follower, stopped, longDead},
		"AsynchronousSwitchover/Marker":    {promoted, marker, stopped},
		"Aurora/Reboot":                    {aurora},
		"Aurora/FailoverWithWitness":       {aurora, elsewhere, unsure},
		"Aurora/FailoverDeclared":          {aurora, elsewhere, declared},
		"Aurora/FunctionsAppear":           {func(e *evidence) { hidden(&e.last.server) }},
		"Aurora/FunctionsDisappear":        {func(e *evidence) { hidden(&e.now) }},
		"Neon/WakesElsewhereDaysLater":     {neon, elsewhere, daysLater},
		"RecordWithoutAPlace":              {func(e *evidence) { e.last.place = place{} }, crashed},
		"Acknowledged":                     {loaded, missing, acknowledged},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			require.Empty(t, happen(facts...).reason())
		})
	}
}

func TestRestoresAndCopiesAreHeld(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		facts []fact
		want  finding
	}{
		"Dump":                         {[]fact{loaded, declared, follower, marker}, otherDatabase},
		"PgUpgrade":                    {[]fact{newCluster}, otherDatabase},
		"Template":                     {[]fact{templated}, otherDatabase},
		"BaseBackup":                   {[]fact{newPort, crashed, declared, marker}, otherURL},
		"ColdCopy":                     {[]fact{elsewhere, newURL, declared, marker}, otherURL},
		"ColdCopyOnAnotherPort":        {[]fact{newPort}, otherURL},
		"ColdCopyInAnotherDirectory":   {[]fact{superuser, newPort, newFiles, declared}, otherURL},
		"PromotedCopy":                 {[]fact{synchronous, promoted, newURL, newcomer}, otherURL},
		"Snapshot":                     {[]fact{elsewhere, crashed}, unwitnessed},
		"Snapshot/Declared":            {[]fact{elsewhere, crashed, declared, daysLater}, restored},
		"Snapshot/ItsOwnWorkers":       {[]fact{elsewhere, crashed, newcomer}, unwitnessed},
		"Snapshot/PausedWitness":       {[]fact{elsewhere, crashed, paused}, unwitnessed},
		"Snapshot/StaleMarker":         {[]fact{elsewhere, crashed, staleMarker}, unwitnessed},
		"InPlace/Witness":              {[]fact{crashed, declared, follower, missing}, missingCommit},
		"InPlace/Marker":               {[]fact{crashed, declared, markerAhead}, storeAhead},
		"InPlace/LastSeconds":          {[]fact{crashed, declared, unexplained}, restored},
		"PointInTime":                  {[]fact{replayed}, asynchronous},
		"PointInTime/Synchronous":      {[]fact{replayed, synchronous}, restored},
		"PointInTime/Declared":         {[]fact{replayed, elsewhere, declared}, restored},
		"LaggingStandby/Witness":       {[]fact{promoted, synchronous, missing}, missingCommit},
		"Asynchronous/NoWitness":       {[]fact{promoted, stopped}, asynchronous},
		"Asynchronous/WitnessDied":     {[]fact{promoted, follower, killed}, asynchronous},
		"Asynchronous/WitnessUnsure":   {[]fact{promoted, follower, unsure}, asynchronous},
		"Asynchronous/MarkerOnly":      {[]fact{promoted, marker, killed}, asynchronous},
		"Asynchronous/TimelineHidden":  {[]fact{promoted, func(e *evidence) { e.now.timeline = "" }}, asynchronous},
		"Aurora/RestoreUnderTheOldURL": {[]fact{aurora, elsewhere}, unwitnessed},
		"Aurora/RestoreDeclared":       {[]fact{aurora, elsewhere, declared, daysLater}, restored},
		"Neon/Restore":                 {[]fact{neon, newVolume, declared}, restored},
		"Neon/Branch":                  {[]fact{neon, newVolume, newURL, declared}, otherURL},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			require.Equal(t, tt.want, findingOf(happen(tt.facts...).reason()))
		})
	}
}

// These restores and copies leave the same evidence as a lossless event, so doctor must announce them.
func TestUndetectedEventsAreAnnounced(t *testing.T) {
	t.Parallel()
	for want, facts := range map[string][]fact{
		blindInPlace:     {crashed},
		blindCold:        {elsewhere},
		blindOtherPort:   {newPort, declared},
		blindStandby:     {promoted, synchronous},
		blindFresh:       {aurora, elsewhere, declared},
		blindUnreachable: {crashed},
		blindBeforeOwner: {elsewhere, crashed, marker},
	} {
		e := happen(facts...)
		require.Empty(t, e.reason(), want)
		require.Contains(t, cover(e.last.server, false, want == blindUnreachable || want == blindBeforeOwner).Undetected, want)
	}
	require.Equal(t, []string{blindInPlace}, cover(happen(aurora).last.server, true, false).Undetected)
	require.Empty(t, cover(happen(neon, declared).last.server, true, false).Undetected)
}

func TestInferenceWaitsForProcessesThatMayBeRunning(t *testing.T) {
	t.Parallel()
	arrived := func(ago time.Duration) fact {
		return with(testimony{Servers: bothServers[1:], ArrivedAt: secondStart.Add(time.Minute - ago)})
	}
	require.True(t, Temporary(happen(crashed, killed, arrived(time.Second), arrived(17*time.Second)).reason()))
	require.Empty(t, happen(crashed, killed, arrived(time.Second), arrived(19*time.Second)).reason())
	require.Empty(t, happen(crashed, killed, arrived(time.Second), follower).reason())
	require.Empty(t, happen(crashed, stopped, longDead, arrived(time.Second)).reason())

	e := happen(crashed, killed, arrived(time.Second))
	e.last.reason = otherURL.text
	require.Equal(t, otherURL.text, e.reason(), "the end of the wait must not release a suspected copy")
}

func TestPausesAreCounted(t *testing.T) {
	t.Parallel()
	now := seen
	p := pauseWatch{now: func() time.Time { return now }}
	for _, step := range []struct {
		gap  time.Duration
		want int
	}{{0, 0}, {4 * time.Second, 0}, {4 * time.Second, 0}, {6 * time.Second, 1}, {time.Second, 1}} {
		now = now.Add(step.gap)
		require.Equal(t, step.want, p.count())
	}
}

func TestStoredReasons(t *testing.T) {
	t.Parallel()
	accepted := func(e *evidence) { e.last.server = e.now }
	for name, tt := range map[string]struct {
		stored finding
		facts  []fact
		want   finding
	}{
		"WitnessRefutesASuspicion":      {unwitnessed, []fact{elsewhere, crashed, follower}, finding{}},
		"MarkerRefutesASuspicion":       {unwitnessed, []fact{elsewhere, crashed, marker}, finding{}},
		"LastWitnessArrives":            {asynchronous, []fact{promoted, follower, follower}, finding{}},
		"WitnessConfirmsASuspicion":     {unwitnessed, []fact{elsewhere, crashed, missing}, missingCommit},
		"InferenceRefutesNothing":       {otherURL, []fact{crashed}, otherURL},
		"WaitEnds":                      {awaitingWitness, []fact{crashed, killed}, finding{}},
		"WaitEndsBesideAnEarlierWorker": {awaitingWitness, []fact{crashed, accepted}, finding{}},
		"LossIsFinal":                   {storeAhead, []fact{crashed, follower}, storeAhead},
		"EarlierWorkerMovedTheRecord":   {asynchronous, []fact{promoted, follower, accepted}, asynchronous},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := happen(tt.facts...)
			e.last.reason = tt.stored.text
			require.Equal(t, tt.want.text, findingOf(e.reason()).text)
		})
	}
}

func TestRemedyNamesOneCommand(t *testing.T) {
	t.Parallel()
	require.Contains(t, RemedyFor(happen(crashed, missing).reason()).Command, "recovery begin --lost-since 2026-03-01T02:00:00Z ")
	late := happen(crashed, missing)
	late.last.server = late.now
	require.Contains(t, RemedyFor(late.reason()).Command, "--lost-since TIME", "heartbeats after the restore do not date the loss")
	require.Equal(t, dismiss, RemedyFor(happen(elsewhere, crashed).reason()).Command)
	require.Equal(t, begin, RemedyFor(otherDatabase.text).Command)
	require.Contains(t, RemedyFor(StoreAhead+" host/bucket").Caution, "Replace TIME")
}
