package mail

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/domain/attributes"
	"dormouse/node/service/dataout/feed"
)

var (
	noon         = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	subscription = Subscription{"acme", "on-call", []string{"a@example.com", "b@example.com"}}
)

func newServer() *Server {
	return &Server{Period: 5 * time.Minute, BaseURL: "https://iot.example.com"}
}

// alarmOf is an active major alarm of a device.
func alarmOf(device int, typ string) platform.Alarm {
	return platform.Alarm{
		ID: fmt.Sprint(device, typ), Source: ids.Object(device), Name: fmt.Sprint("pump ", device), Type: typ, Text: "too hot",
		Severity: series.Major, Status: series.Active, Count: 1, Time: noon.Add(time.Duration(device) * time.Second),
	}
}

func messageOf(action changelog.Action, a platform.Alarm) feed.Message {
	return feed.Message{Kind: changelog.Alarms, Action: action, Device: a.Source, Endpoint: fmt.Sprint("urn:", a.Source), Time: a.Time, Data: platform.AppendAlarm(nil, &a, "")}
}

func composeOf(messages ...feed.Message) letter {
	var sum summary
	for i := range messages {
		sum.add(&messages[i])
	}
	return newServer().compose(&subscription, &sum, true)
}

func TestDeletedOpenAlarmIsMailedAsCleared(t *testing.T) {
	a := alarmOf(1, "heat")
	a.Status = series.Cleared
	if got := composeOf(messageOf(changelog.Deleted, a)); got.subject != "[dormouse acme] 1 alarm cleared" || !strings.Contains(got.body, "Its cause may still exist.") {
		t.Errorf("%+v", got)
	}
}

func TestSummaryAsPeopleReadIt(t *testing.T) {
	hot, old, known := alarmOf(2, "heat"), alarmOf(1, "heat"), alarmOf(4, "door")
	dry := alarmOf(3, "dry")
	dry.Severity, dry.Other = series.Critical, platform.Fragments{{Name: "Severity", Raw: []byte("7")}}
	again, over := hot, dry
	again.Count, over.Status, old.Status, known.Status = 2, series.Cleared, series.Cleared, series.Acknowledged
	got := composeOf(
		messageOf(changelog.Updated, old), messageOf(changelog.Created, dry), messageOf(changelog.Created, hot),
		messageOf(changelog.Updated, again), messageOf(changelog.Updated, over),
		messageOf(changelog.Updated, known), messageOf(changelog.Deleted, hot),
		feed.Message{Type: feed.TypeGap, Data: []byte(`{"from":"2026-03-01T10:00:00Z","to":"2026-03-01T11:00:00Z"}`)},
	)
	want := letter{"[dormouse acme] CRITICAL: 2 alarms raised, 1 repeated, 2 cleared; more may be missing", `Alarms from 2026-03-01 10:00:00 UTC to 2026-03-01 11:00:00 UTC may be missing from these emails.
Check the alarm list for that period.

2 alarms raised, 1 repeated, 2 cleared
from 2026-03-01 12:00:01 UTC to 2026-03-01 12:00:03 UTC.

  raised repeated  cleared  severity
       1        0        1  CRITICAL
       1        1        1  MAJOR

  raised repeated  cleared  type
       1        1        1  heat
       1        0        1  dry

The first of these alarms:

MAJOR alarm raised at 2026-03-01 12:00:02 UTC, 2 times in total
  Device: pump 2 (urn:2)
  Type:   heat
  Text:   too hot
  Page:   https://iot.example.com/ui/devices/2/alarms

CRITICAL alarm raised at 2026-03-01 12:00:03 UTC, and has since been cleared
  Device: pump 3 (urn:3)
  Type:   dry
  Text:   too hot
  Page:   https://iot.example.com/ui/devices/3/alarms

MAJOR alarm cleared at 2026-03-01 12:00:01 UTC
  Device: pump 1 (urn:1)
  Type:   heat
  Text:   too hot
  Page:   https://iot.example.com/ui/devices/1/alarms

All open alarms: https://iot.example.com/ui/alarms

You are receiving this email because of the subscription on-call in the tenant acme.
At most one email is sent every 5 minutes. An acknowledged alarm triggers no email until it is cleared.
`}
	if got != want {
		t.Errorf("%s\n%s", got.subject, got.body)
	}
}

func TestWordsOfDevicesStayOnTheirLine(t *testing.T) {
	const words = "x\r\n.\r\nBcc: e@evil.org\x00\u202e\u2028"
	a := alarmOf(1, words)
	a.Text, a.Name = words+strings.Repeat("é", 5000), ""
	m := messageOf(changelog.Created, a)
	m.Endpoint = words + "\xff"
	got, plain := composeOf(m), composeOf(messageOf(changelog.Created, alarmOf(1, "t")))
	if got.subject != plain.subject || strings.Count(got.body, "\n") != strings.Count(plain.body, "\n") ||
		strings.ContainsAny(got.body, "\r\x00\u202e\u2028") || strings.Count(got.body, "x  .  Bcc: e@evil.org") != 3 || len(got.body) > 1500 {
		t.Errorf("%q\n%q", got.subject, got.body)
	}
}

func TestSummaryOfManyTypesIsBoundedAndAddsUp(t *testing.T) {
	var sum summary
	for i := maxCountedTypes + 50; i > 0; i-- {
		m := messageOf(changelog.Created, alarmOf(i, fmt.Sprint("t", i)))
		sum.add(&m)
	}
	body := newServer().compose(&subscription, &sum, true).body
	if len(sum.byType) != maxCountedTypes || len(sum.named) != maxNamed || sum.named[0].device != 1 || sum.named[maxNamed-1].device != maxNamed ||
		!strings.Contains(body, "1030        0        0  (all others)") || !strings.Contains(body, "1050        0        0  MAJOR") {
		t.Errorf("%d types:\n%s", len(sum.byType), body)
	}
}

func TestUnreadableAlarmIsAnnouncedAsMissing(t *testing.T) {
	got := composeOf(feed.Message{Kind: changelog.Alarms, Action: changelog.Created, Type: feed.TypeUnreadable, Time: noon, Data: []byte(`{}`)})
	if got.subject != "[dormouse acme] Alarms may be missing" {
		t.Errorf("%s\n%s", got.subject, got.body)
	}
}

func TestMailTellsOfARestore(t *testing.T) {
	got := composeOf(feed.Message{Type: feed.TypeGap, Data: []byte(`{"from":"2026-03-01T10:00:00Z","to":"2026-03-01T11:00:00Z","reason":"restored"}`)})
	if want := "The server was restored from a backup at 2026-03-01 11:00:00 UTC."; !strings.Contains(fmt.Sprint(got), want) {
		t.Errorf("the email is %v", got)
	}
}

func TestEmailShowsAttributesAsText(t *testing.T) {
	calls := 0
	m := Mailer{Reader: feed.Reader{Tenant: "acme"}}
	m.Attributes = func(_ context.Context, tenant string, devices []ids.Object) map[ids.Object]attributes.Set {
		if calls++; tenant != "acme" || len(devices) != 2 {
			t.Errorf("the attributes of %v in %q are requested", devices, tenant)
		}
		return map[ids.Object]attributes.Set{1: attributes.Read([]byte(`{"address":"Mill Lane 3\n  Page: x"}`))}
	}
	for _, a := range []platform.Alarm{alarmOf(1, "heat"), alarmOf(2, "heat"), alarmOf(1, "door")} {
		m.summary.add(new(messageOf(changelog.Created, a)))
	}
	m.loadAttributes(t.Context())
	body := newServer().compose(&subscription, &m.summary, true).body
	if calls != 1 || strings.Count(body, "(urn:1)\n          - address: Mill Lane 3   Page: x\n  Type:") != 2 || !strings.Contains(body, "(urn:2)\n  Type:") {
		t.Errorf("after %d calls, the email is\n%s", calls, body)
	}
	if body := newServer().compose(&subscription, &m.summary, false).body; strings.Contains(body, "Mill") {
		t.Errorf("the email without names is\n%s", body)
	}
}

func TestEmailShowsTheAttributesWithWhichTheDeviceWasSelected(t *testing.T) {
	var s summary
	m := messageOf(changelog.Created, alarmOf(1, "heat"))
	m.Attributes = new(attributes.Read([]byte(`{"customer":"Former"}`)))
	s.add(&m)
	s.attributes = map[ids.Object]attributes.Set{1: attributes.Read([]byte(`{"customer":"Present"}`))}
	if body := newServer().compose(&subscription, &s, true).body; !strings.Contains(body, "customer: Former") || strings.Contains(body, "Present") {
		t.Errorf("the email is\n%s", body)
	}
}
