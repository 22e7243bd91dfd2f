package admission

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// fill lets a caller in for as long as there is room, without a refusal, and returns how often it was.
func (a *Controller) fill(caller string) int {
	n := 0
	for a.hasRoom(caller) {
		a.Enter(caller)
		n++
	}
	return n
}

// testAdmission makes one with a clock that stands still.
func testAdmission(wait time.Duration, most int) *Controller {
	now := time.Now()
	return New(wait, most, func() time.Time { return now })
}

// pass moves the clock.
func (a *Controller) pass(d time.Duration) {
	now := a.now().Add(d)
	a.now = func() time.Time { return now }
}

// flush commits a batch that took so long.
func (a *Controller) flush(items int, took time.Duration) {
	began := a.now()
	a.pass(took)
	a.Flushed(items, began)
}

// serve commits batches for a time, of a database that takes so many a second, with a full queue before each. In a flood
// somebody is refused every time.
func (a *Controller) serve(duration time.Duration, perSecond int, flood bool) {
	for until := a.now().Add(duration); a.now().Before(until); {
		n := a.fill("fulfilment")
		if flood {
			a.Enter("fulfilment")
		}
		a.flush(200, time.Duration(n)*time.Second/time.Duration(perSecond))
		for range n {
			a.Leave("fulfilment")
		}
	}
}

func TestAdmission(t *testing.T) {
	t.Parallel()
	const most = 8192
	slow := func(t *testing.T) *Controller {
		t.Helper()
		a := testAdmission(100*time.Millisecond, most)
		for range 200 {
			a.flush(tellingBatch, time.Minute)
		}
		return a
	}

	t.Run("AsManyAsAreCommittedInTime", func(t *testing.T) {
		t.Parallel()
		a := testAdmission(100*time.Millisecond, most)
		const perSecond = 8000
		a.serve(20*time.Second, perSecond, false)
		require.InDelta(t, perSecond/10, a.fill("fulfilment"), 5)
		require.False(t, a.Enter("fulfilment"))
		a.Leave("fulfilment")
		require.True(t, a.Enter("fulfilment"))
	})

	t.Run("AThirdInAFloodThatLasts", func(t *testing.T) {
		t.Parallel()
		a := testAdmission(100*time.Millisecond, most)
		const perSecond = 20_000
		inTime := func() int {
			_, room := a.Occupancy()
			return room / 2
		}
		a.serve(20*time.Second, perSecond, false)
		a.serve(100*time.Millisecond, perSecond, true)
		require.Greater(t, inTime(), perSecond/10*8/10, "a burst is let in")
		a.serve(20*time.Second, perSecond, true)
		require.InDelta(t, perSecond/10*floodShare, inTime(), perSecond/100)
		a.pass(5 * time.Second)
		require.InDelta(t, perSecond/10, inTime(), perSecond/100, "it is over, although nothing came since")
	})

	t.Run("AClockThatGoesBackLocksNobodyOut", func(t *testing.T) {
		t.Parallel()
		a := testAdmission(100*time.Millisecond, most)
		a.serve(20*time.Second, 20_000, true)
		a.pass(-time.Hour)
		a.flush(1, time.Millisecond)
		a.pass(5 * time.Second)
		require.GreaterOrEqual(t, a.fill("fulfilment"), admitAtLeast)
	})

	t.Run("OneSlowBatchChangesLittle", func(t *testing.T) {
		t.Parallel()
		a := testAdmission(100*time.Millisecond, most)
		before := a.fill("fulfilment")
		a.flush(256, time.Minute)
		_, room := a.Occupancy()
		require.Greater(t, room/2, before*8/10)
	})

	t.Run("WhatIsQuickWhileLittleComesSaysNothingOfMore", func(t *testing.T) {
		t.Parallel()
		a := slow(t)
		for range admitAtLeast / 4 {
			a.Enter("fulfilment")
		}
		for range 1000 {
			a.flush(tellingBatch, time.Millisecond)
		}
		_, room := a.Occupancy()
		require.Equal(t, 2*admitAtLeast, room)
	})

	t.Run("ALoneItemSaysNothingOfTheSpeed", func(t *testing.T) {
		t.Parallel()
		a := testAdmission(time.Second, most)
		for range 1000 {
			a.flush(1, time.Second)
		}
		require.Equal(t, assumedSpeed, a.fill("fulfilment"))
	})

	t.Run("NeverFewerThanTwoBatches", func(t *testing.T) {
		t.Parallel()
		require.Equal(t, admitAtLeast, slow(t).fill("fulfilment"))
	})

	t.Run("NeverMoreThanTheQueueHolds", func(t *testing.T) {
		t.Parallel()
		require.Equal(t, most, testAdmission(time.Hour, most).fill("fulfilment"))
	})

	t.Run("AFloodLeavesRoomInTheShortestQueue", func(t *testing.T) {
		t.Parallel()
		a := testAdmission(100*time.Millisecond, 1)
		a.serve(20*time.Second, 10, true)
		require.Equal(t, 1, a.fill("fulfilment"))
	})

	t.Run("WhoFloodsLeavesRoomForTheOthers", func(t *testing.T) {
		t.Parallel()
		a := slow(t)
		require.Equal(t, admitAtLeast, a.fill("noisy"))
		require.Equal(t, admitAtLeast/2, a.fill("another"))
		for range admitAtLeast / 8 {
			require.True(t, a.Enter("polite"))
		}
		require.False(t, a.Enter("noisy"))
	})

	t.Run("NothingIsKeptOfWhoHasLeft", func(t *testing.T) {
		t.Parallel()
		a := slow(t)
		for range a.fill("fulfilment") {
			a.Leave("fulfilment")
		}
		underWay, _ := a.Occupancy()
		require.Zero(t, underWay)
		require.Empty(t, a.byCaller)
	})
}
