package mail

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/groups"
)

func TestRejectionsNameTheCause(t *testing.T) {
	reportInWorld(t, func(w *reportWorld) {
		w.add(ReportMonth)
		for cause, c := range map[string]ReportChange{
			"name: a report cannot":  {Name: "south"},
			"type: must be":          {Type: new("alarm")},
			"every: must be":         {Every: new("week")},
			`not "-1h"`:              {After: new("-1h")},
			`not "29d"`:              {After: new("29d")},
			`not "30"`:               {After: new("30")},
			"timeZone: must be":      {TimeZone: new("Local")},
			"format: must be":        {Format: new("pdf")},
			"query: must have":       {Query: new("unit=%")},
			"query: must not be":     {Query: new(strings.Repeat("a", maxQuery+1))},
			`"Nroth" does not exist`: {Query: new("q=group:Nroth")},
			`"Gone" does not exist`:  {Query: new("q=-group:North,Gone")},
			"to: must have 1 to 20":  {To: []string{}},
			"not a plain email":      {To: []string{"a@example.com\r\nBcc: e@example.org"}},
			"--mail-domains":         {To: []string{"a@example.org"}},
		} {
			err := w.tryUpdate(c)
			if _, message := api.Judge(err); !errors.Is(err, api.ErrUnprocessable) || !strings.Contains(message, cause) {
				t.Errorf("%s: %v", cause, err)
			}
		}
		w.update(ReportChange{Query: new("?q=group:Gone,North -group:Gone*"), After: new(" 2d ")})
	})
}

func TestCreationIsGuarded(t *testing.T) {
	reportInWorld(t, func(w *reportWorld) {
		create := func(by *access.Principal, name string) error {
			err := w.create(by, ReportChange{
				Name: name, Type: new(TypeAlarms), To: []string{"a@example.com"}, Paused: new(true),
			})
			return err
		}
		expect := func(err, want error) {
			t.Helper()
			if !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		}
		expect(create(w.admin, "_new"), api.ErrUnprocessable)
		expect(create(&access.Principal{Tenant: "acme", Permissions: access.TenantAdmin}, "a"), access.ErrForbidden)
		for i := range maxReports {
			expect(create(w.admin, fmt.Sprint(i)), nil)
		}
		expect(create(w.admin, "0"), api.ErrConflict)
		expect(create(w.admin, "a"), api.ErrLimit)
		if list, _ := w.List(w.t.Context(), access.Management); len(list) != 0 {
			t.Errorf("another tenant sees %d reports", len(list))
		}
	})
}

func TestSendNowLeavesTheScheduleAlone(t *testing.T) {
	reportInWorld(t, func(w *reportWorld) {
		w.add(ReportMonth)
		w.wait(soon)
		for _, label := range []string{"", "1999-10"} {
			if sent, err := w.SendNow(w.t.Context(), w.admin, "north", label); err != nil || !sent.Attached {
				t.Fatal(sent, err)
			}
		}
		if mails := w.expectMails("1999-12", "1999-12", "1999-10"); mails[1].ID != "" {
			t.Errorf("an extra email has the ID %q, so a mail program could hide it as a duplicate", mails[1].ID)
		}
		w.expectState(ReportScheduled, "1999-12", "")
		for _, label := range []string{"2000-01", "1999-12-31", "0001-01", "last"} {
			if _, err := w.SendNow(w.t.Context(), w.admin, "north", label); !errors.Is(err, api.ErrUnprocessable) {
				t.Errorf("%s: %v", label, err)
			}
		}
		w.set(func() {
			w.export = func(ctx context.Context, _ io.Writer) error {
				_, err := w.SendNow(ctx, w.admin, "north", "")
				return err
			}
		})
		if _, err := w.SendNow(w.t.Context(), w.admin, "north", ""); !errors.Is(err, api.ErrLimit) {
			t.Errorf("a second request at the same time: %v", err)
		}
	})
}

func TestReportFollowsARenamedGroup(t *testing.T) {
	reportInWorld(t, func(w *reportWorld) {
		w.add(ReportMonth)
		w.wait(soon)
		w.set(func() { w.groups = groups.Tree{1: {Name: "R&D + 5%", Created: 1}} })
		w.wait(soon)
		r, _ := w.Get(w.t.Context(), "acme", "north")
		if r.Query != `q=group:"R%26D %2B 5%25"&series=W.use` || FilterOf(r.Query) != `group:"R&D + 5%"` {
			t.Errorf("the query is %s", r.Query)
		}
		w.expectMails("1999-12")
	})
}

func TestReportStopsUntilItIsSavedAgainIfItsGroupIsCreatedAgain(t *testing.T) {
	reportInWorld(t, func(w *reportWorld) {
		w.add(ReportMonth)
		w.wait(soon)
		w.set(func() { w.groups = groups.Tree{1: {Name: "North", Created: 2}} })
		w.update(ReportChange{Paused: new(false)})
		_, err := w.SendNow(w.t.Context(), w.admin, "north", "")
		if !errors.Is(err, api.ErrUnprocessable) {
			t.Errorf("the report was sent for another group: %v", err)
		}
		w.expectState(ReportFailing, "1999-12", `"North" has been removed`)
		w.update(ReportChange{})
		_, err = w.SendNow(w.t.Context(), w.admin, "north", "")
		w.check(err)
	})
}

// storedRecords returns the definitions of the tenant "acme" by their keys.
func (w *reportWorld) storedRecords() map[string]string {
	all := map[string]string{}
	w.check(w.group.Scan(wire.ClassDefinition, []byte("acme\x00"), nil, false, func(key, value []byte) (bool, error) {
		all[string(key)] = string(value)
		return true, nil
	}))
	return all
}

func TestRemovalLeavesNoRecords(t *testing.T) {
	reportInWorld(t, func(w *reportWorld) {
		w.add(ReportMonth)
		w.wait(soon)
		w.check(w.Remove(w.t.Context(), w.admin, "north"))
		if left := w.storedRecords(); len(left) > 0 {
			t.Errorf("the removed report has left %q", left)
		}
		w.add(ReportMonth)
		w.wait(soon)
		if mails := w.expectMails("1999-12", "1999-12"); mails[0].ID == mails[1].ID {
			t.Error("a new report has the Message-ID of its predecessor")
		}
		w.update(ReportChange{Every: new(ReportDay)})
		at, _ := w.door.Led(ids.System)
		w.check(w.group.Turn(w.t.Context(), at, nil, func(c *system.Change) error { return c.DropDefinitions("acme") }))
		w.wait(time.Minute)
		w.expectMails("1999-12", "1999-12")
		if left := w.storedRecords(); len(left) > 0 {
			t.Errorf("the removed tenant has left %q", left)
		}
	})
}

func TestStoredBytes(t *testing.T) {
	const definitionText = `{"id":"35","type":"alarms","query":"severity=MAJOR","every":"day","after":"30h",` +
		`"timeZone":"Europe/Berlin","format":"csv","to":["a@example.com"]`
	paused, _, err := system.PauseRestored([]byte("acme\x00report\x00north"), []byte("\x01\x07"+definitionText+"}"))
	if want := "\x01\x07" + definitionText + `,"paused":"the server was restored from a backup"}`; string(paused) != want {
		t.Errorf("the restored definition is %q (%v)", paused, err)
	}

	at := time.Date(2026, 11, 2, 5, 0, 0, 0, time.UTC)
	value, _ := encodeProgress(reportProgress{
		35, "2026-10", "2026-09", at, &ReportProblem{at, "451"}, []string{"b@example.com"}, "550", "2026-10", 7, 2, 3, 9, at,
	})
	const want = "\x01\x00" + `{"id":"35","lastPeriod":"2026-10","previous":"2026-09","lastSent":"2026-11-02T05:00:00Z",` +
		`"lastError":{"time":"2026-11-02T05:00:00Z","message":"451"},"deferred":["b@example.com"],` +
		`"rejected":"550","period":"2026-10","revision":"7","attempts":2,"waits":3,"claim":"9","notBefore":"2026-11-02T05:00:00Z"}`
	key := progressKey("acme", "north")
	if string(value) != want || string(key) != "acme\x00report progress\x00north" {
		t.Errorf("the progress is %q: %q", key, value)
	}
	if changed, _, err := system.PauseRestored(key, value); changed != nil || err != nil {
		t.Errorf("a restore changes the progress to %q (%v)", changed, err)
	}
	if id := scheduledID(&definition{Defined: system.Defined[record]{Record: record{ID: 35}}}, period{label: "2026-10"}); id != "report.z.2026-10" {
		t.Errorf("the Message-ID begins with %s", id)
	}
}
