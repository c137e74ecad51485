package reports

import (
	"testing"
	"time"
)

func TestReportWaitsForReadings(t *testing.T) {
	inWorld(t, func(w *world) {
		w.set(func() { w.awaited = true })
		w.add(Day)
		w.wait(3*time.Hour + soon)
		w.restart()
		w.expectMails()
		w.expectState(Waiting, "", "")

		w.set(func() { w.awaited = false })
		w.wait(maxBackoff)
		w.expectMails("1999-12-31")
		w.expectState(Scheduled, "1999-12-31", "")
	})
}

func TestWaitForReadingsIsBounded(t *testing.T) {
	for every, c := range map[string]struct {
		period string
		wait   time.Duration // from noon after the end of the period
	}{Day: {"1999-12-31", 12 * time.Hour}, Month: {"1999-12", 60 * time.Hour}} {
		inWorld(t, func(w *world) {
			w.set(func() { w.awaited = true })
			w.add(every)
			w.wait(c.wait - soon)
			w.expectMails()
			w.wait(2 * soon)
			w.expectMails(c.period)
		})
	}
}
