package mail

import (
	"testing"
	"time"
)

func TestReportWaitsForReadings(t *testing.T) {
	reportInWorld(t, func(w *reportWorld) {
		w.set(func() { w.awaited = true })
		w.add(ReportDay)
		w.wait(3*time.Hour + soon)
		w.restart()
		w.expectMails()
		w.expectState(ReportWaiting, "", "")

		w.set(func() { w.awaited = false })
		w.wait(maxReportBackoff)
		w.expectMails("1999-12-31")
		w.expectState(ReportScheduled, "1999-12-31", "")
	})
}

func TestWaitForReadingsIsBounded(t *testing.T) {
	for every, c := range map[string]struct {
		period string
		wait   time.Duration // from noon after the end of the period
	}{ReportDay: {"1999-12-31", 12 * time.Hour}, ReportMonth: {"1999-12", 60 * time.Hour}} {
		reportInWorld(t, func(w *reportWorld) {
			w.set(func() { w.awaited = true })
			w.add(every)
			w.wait(c.wait - soon)
			w.expectMails()
			w.wait(2 * soon)
			w.expectMails(c.period)
		})
	}
}
