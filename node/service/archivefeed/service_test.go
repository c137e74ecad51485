package archivefeed_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/internal/domain/retraction"
	"dormouse/node/api"
	"dormouse/node/service/archivefeed"
	"dormouse/node/service/fleet/fleettest"
)

func newFeed(t *testing.T) (*fleettest.Node, *archivefeed.Service) {
	n := fleettest.New(t)
	feed := archivefeed.New(archivefeed.Options{Door: n.Door, State: n.Store})
	n.Door.Open(n.Node, feed)
	return n, feed
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestTheLogBeginsWithAnArchiveAndKeepsItsLastEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, feed := newFeed(t)
		expect := func(want int) {
			t.Helper()
			at, _ := n.Door.Led(0)
			check(t, feed.Expire(t.Context(), at))
			page, err := feed.Retractions(t.Context(), 0, 0)
			if err != nil || len(page.Entries) != want {
				t.Fatalf("the log has %+v, %v; want %d entries", page.Entries, err, want)
			}
		}
		check(t, feed.RemoveTenant(t.Context(), "a"))
		expect(0)
		for range 2 {
			_, err := feed.BeginRun(t.Context())
			check(t, err)
			expect(1)
		}
		check(t, feed.RemoveTenant(t.Context(), "b"))
		<-time.After(retraction.Lifetime - time.Hour)
		expect(2)
		<-time.After(2 * time.Hour)
		expect(1)
	})
}

func TestRefusals(t *testing.T) {
	_, feed := newFeed(t)
	_, err := feed.Periods(t.Context(), api.ArchiveTenant{ID: "nobody"})
	if !errors.Is(err, api.ErrNotFound) {
		t.Errorf("an unknown tenant: %v", err)
	}
}
