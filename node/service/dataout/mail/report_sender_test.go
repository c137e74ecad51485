package mail

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/internal/util/timing"
)

const soon = 5 * time.Second

func TestEachPeriodIsSentOnce(t *testing.T) {
	reportInWorld(t, func(w *reportWorld) {
		w.add(ReportDay)
		w.wait(soon)
		m := w.expectMails("1999-12-31")[0]
		const content = "acme q=group:North&series=W.use 1999-12-31T00:00:00Z 2000-01-01T00:00:00Z\n"
		if m.Subject != "[dormouse acme] north: Consumption in 1999-12-31" || len(m.to) != 2 ||
			m.Attachment.Name != "north-1999-12-31.csv" || string(m.Attachment.Content) != content {
			t.Errorf("the email is %+v with %q", m, m.Attachment.Content)
		}
		w.restart()
		w.update(ReportChange{TimeZone: new("+00:00"), To: []string{"c@example.com"}})
		w.wait(time.Hour)
		w.expectState(ReportScheduled, "1999-12-31", "")

		w.stop()
		w.wait(12*time.Hour - time.Minute)
		w.restart()
		w.wait(time.Minute - 2*soon)
		w.expectMails("1999-12-31")
		w.wait(soon) // until 01:00
		w.expectMails("1999-12-31", "2000-01-01")

		w.stop()
		w.wait(72 * time.Hour)
		w.restart()
		w.wait(time.Minute)
		w.expectMails("1999-12-31", "2000-01-01", "2000-01-04")
	})
}

func TestTwoLeadersSendOneEmail(t *testing.T) {
	reportInWorld(t, func(w *reportWorld) {
		w.set(func() {
			w.export = func(ctx context.Context, _ io.Writer) error { timing.Sleep(ctx, 5*claimLife); return ctx.Err() }
		})
		w.startNode()
		w.add(ReportMonth)
		w.wait(3 * claimLife)
		w.expectState(ReportSending, "", "")
		w.wait(20 * claimLife)
		w.expectMails("1999-12")
	})
}

func TestFailuresAreRetriedWithGrowingPauses(t *testing.T) {
	reportInWorld(t, func(w *reportWorld) {
		var attempts atomic.Int32
		w.set(func() {
			w.respond = func(context.Context, sentMail) (Receipt, error) {
				attempts.Add(1)
				return Receipt{}, errors.New("the mail server cannot be reached")
			}
		})
		w.add(ReportMonth)
		w.wait(12 * time.Minute)
		w.expectState(ReportFailing, "", "cannot be reached")
		if attempts.Load() != 7 { // after 0, 10, 30, 70, 150, 310 and 630 seconds
			t.Errorf("%d attempts", attempts.Load())
		}
		w.set(func() { w.respond = nil })
		w.restart()
		w.wait(time.Minute)
		w.expectMails()
		w.update(ReportChange{To: []string{"c@example.com"}}) // a correction ends the pause
		w.wait(soon)
		w.expectMails("1999-12")
		w.expectState(ReportScheduled, "1999-12", "")
	})
}

func TestOnlyAnUnrecordedEmailIsRepeated(t *testing.T) {
	for _, stops := range []bool{false, true} {
		reportInWorld(t, func(w *reportWorld) {
			w.set(func() {
				w.respond = func(context.Context, sentMail) (Receipt, error) {
					w.store.full.Store(true)
					w.set(func() { w.respond = nil })
					return Receipt{}, nil
				}
			})
			w.add(ReportMonth)
			w.wait(soon)
			if stops {
				w.restart()
			}
			w.wait(3 * claimLife)
			w.store.full.Store(false)
			w.wait(3 * claimLife)
			w.expectState(ReportScheduled, "1999-12", "")
			if !stops {
				w.expectMails("1999-12")
			} else if mails := w.expectMails("1999-12", "1999-12"); mails[0].ID != mails[1].ID || mails[0].ID == "" {
				t.Errorf("the IDs are %q and %q", mails[0].ID, mails[1].ID)
			}
		})
	}
}

func TestStoppingNodeFinishesItsEmail(t *testing.T) {
	reportInWorld(t, func(w *reportWorld) {
		w.set(func() {
			w.respond = func(ctx context.Context, _ sentMail) (Receipt, error) {
				timing.Sleep(ctx, 2*soon)
				return Receipt{}, ctx.Err()
			}
		})
		w.add(ReportMonth)
		w.wait(soon)
		w.stop()
		w.expectState(ReportScheduled, "1999-12", "")
	})
}

func TestChangeDuringTheExport(t *testing.T) {
	for name, c := range map[string]struct {
		change func(w *reportWorld)
		to     []string // of the only email; nil if none may be sent
	}{
		"removed":     {func(w *reportWorld) { w.check(w.Remove(w.t.Context(), w.admin, "north")) }, nil},
		"paused":      {func(w *reportWorld) { w.update(ReportChange{Paused: new(true)}) }, nil},
		"readdressed": {func(w *reportWorld) { w.update(ReportChange{To: []string{"c@example.com"}}) }, []string{"c@example.com"}},
		"restarted":   {(*reportWorld).restart, []string{"a@example.com", "b@example.com"}},
	} {
		t.Run(name, func(t *testing.T) {
			reportInWorld(t, func(w *reportWorld) {
				w.set(func() {
					w.export = func(ctx context.Context, _ io.Writer) error { timing.Sleep(ctx, 8*time.Second); return ctx.Err() }
				})
				w.add(ReportMonth)
				w.wait(soon)
				c.change(w)
				w.wait(claimLife / 2)
				if c.to == nil {
					w.expectMails()
				} else if m := w.expectMails("1999-12")[0]; !slices.Equal(m.to, c.to) {
					t.Errorf("the email went to %v", m.to)
				}
			})
		})
	}
}

func TestDeferredRecipientGetsTheEmailLater(t *testing.T) {
	for _, deferrals := range []int32{2, 100} {
		reportInWorld(t, func(w *reportWorld) {
			var attempts atomic.Int32
			w.set(func() {
				w.respond = func(_ context.Context, m sentMail) (r Receipt, err error) {
					if attempts.Add(1) > deferrals {
						return r, nil
					}
					if len(m.to) == 1 {
						err = errors.New("451 try later")
					}
					return Receipt{Problem: "451 try later", Deferred: []string{"b@example.com"}}, err
				}
			})
			w.add(ReportMonth)
			w.wait(soon)
			w.expectState(ReportScheduled, "1999-12", "451")
			w.restart()
			w.wait(5 * time.Hour)
			if deferrals > maxDeferredAttempts {
				w.expectMails("1999-12")
				w.expectState(ReportScheduled, "1999-12", "451")
				if r, _ := w.Get(w.t.Context(), "acme", "north"); attempts.Load() != maxDeferredAttempts || r.NextPeriod != "2000-01" {
					t.Errorf("after %d attempts, the report is %+v", attempts.Load(), r)
				}
				return
			}
			w.expectState(ReportScheduled, "1999-12", "")
			if m := w.expectMails("1999-12", "1999-12"); !slices.Equal(m[1].to, []string{"b@example.com"}) || m[0].ID != m[1].ID {
				t.Errorf("the emails are %+v", m)
			}
		})
	}
}

func TestPausedOrSuspendedReportWaits(t *testing.T) {
	reportInWorld(t, func(w *reportWorld) {
		w.set(func() { w.suspended = true })
		w.add(ReportMonth)
		w.wait(2 * checkEvery)
		w.expectState(ReportSuspended, "", "")
		w.update(ReportChange{Paused: new(true)})
		w.set(func() { w.suspended = false })
		w.wait(2 * checkEvery)
		w.expectState(ReportPaused, "", "")
		w.update(ReportChange{Paused: new(false)})
		w.wait(soon)
		w.expectMails("1999-12")
	})
}

func TestLargeFileIsReplacedByALink(t *testing.T) {
	for _, size := range []int{maxAttachment, maxAttachment + 1} {
		reportInWorld(t, func(w *reportWorld) {
			w.set(func() {
				w.export = func(_ context.Context, to io.Writer) error { _, err := to.Write(make([]byte, size)); return err }
			})
			w.add(ReportMonth)
			w.wait(soon)
			m := w.expectMails("1999-12")[0]
			hasLink := strings.Contains(m.Body, "larger than 10 MiB.\nSign in to dormouse to download it:\n"+
				"https://iot.example.com/download?from=1999-12-01\n")
			if large := size > maxAttachment; hasLink != large || (m.Attachment == nil) != large || !strings.Contains(m.Body, "\nTotal: 7 l\n") {
				t.Errorf("for %d bytes, the email says\n%s", size, m.Body)
			}
			w.expectState(ReportScheduled, "1999-12", "")
		})
	}
}

func TestFailedExportSendsNothing(t *testing.T) {
	reportInWorld(t, func(w *reportWorld) {
		w.set(func() {
			w.export = func(ctx context.Context, to io.Writer) error {
				io.WriteString(to, "the first half")
				<-ctx.Done()
				return ctx.Err()
			}
		})
		w.add(ReportMonth)
		w.wait(exportTimeout + soon)
		w.expectState(ReportFailing, "", "did not finish within 15 minutes")
		w.set(func() { w.groups = nil })
		w.wait(time.Minute)
		w.expectState(ReportFailing, "", `The group "North" has been removed`)
		w.expectMails()
		w.update(ReportChange{Paused: new(true)}) // possible although the query is no longer valid
	})
}

func TestRejectionStaysVisibleAfterARetry(t *testing.T) {
	reportInWorld(t, func(w *reportWorld) {
		var attempts atomic.Int32
		w.set(func() {
			w.respond = func(context.Context, sentMail) (r Receipt, err error) {
				switch attempts.Add(1) {
				case 1:
					r = Receipt{Problem: "550; 451", Rejected: "550", Deferred: []string{"b@example.com"}}
				case 2:
					err = errors.New("452")
				}
				return r, err
			}
		})
		expectError := func(want string) {
			t.Helper()
			if r, _ := w.Get(w.t.Context(), "acme", "north"); r.LastError == nil || r.LastError.Message != want {
				t.Fatalf("the last error is %+v, want %s", r.LastError, want)
			}
		}
		w.add(ReportDay)
		w.wait(soon)
		expectError("550; 451")
		w.wait(firstBackoff)
		expectError("550; 452")
		w.restart()
		w.wait(time.Hour)
		w.restart()
		w.expectMails("1999-12-31", "1999-12-31")
		expectError("550")
		w.wait(13 * time.Hour)
		w.expectState(ReportScheduled, "2000-01-01", "")
	})
}

func TestSlowExportLeavesTimeForASlowMailServer(t *testing.T) {
	reportInWorld(t, func(w *reportWorld) {
		w.set(func() {
			w.export = func(ctx context.Context, _ io.Writer) error { timing.Sleep(ctx, 14*time.Minute); return ctx.Err() }
			w.respond = func(ctx context.Context, _ sentMail) (Receipt, error) {
				timing.Sleep(ctx, 10*time.Minute)
				return Receipt{}, ctx.Err()
			}
		})
		w.add(ReportMonth)
		w.wait(25 * time.Minute)
		w.expectMails("1999-12")
	})
}

func TestEmailNamesTheSkippedPeriods(t *testing.T) {
	when, err := (&record{ReportDefinition: ReportDefinition{Every: ReportMonth, After: "0s", TimeZone: "UTC"}}).schedule()
	if err != nil {
		t.Fatal(err)
	}
	p, _ := when.parse("2027-01", 0)
	for lastSent, want := range map[string]string{
		"": "", "2027-01": "", "2026-12": "", "2026-10-31": "", "2026-11": "2026-12", "2026-09": "2026-10 to 2026-12",
	} {
		e := email{report: &definition{}, period: p, skipped: skippedPeriods(when, lastSent, p)}
		if e.skipped != want || strings.Contains(e.compose().Body, "No scheduled email was sent for "+want) != (want != "") {
			t.Errorf("after %q: %q, want %q", lastSent, e.skipped, want)
		}
	}
}
