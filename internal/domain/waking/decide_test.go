package waking

import (
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
)

func TestDecide(t *testing.T) {
	now := time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC)
	today := DayOf(now)
	called := func(state platform.WakeState, ago time.Duration) func(*Facts) {
		return func(f *Facts) {
			f.Device = Device{Last: platform.Wake{State: state, Time: now.Add(-ago)}, Callee: f.Callee()}
		}
	}
	for name, c := range map[string]struct {
		change func(*Facts)
		action Action
		says   string
	}{
		"asleep":                   {func(*Facts) {}, Call, ""},
		"ended":                    {func(f *Facts) { f.IsWaiting = false }, Drop, ""},
		"awake":                    {func(f *Facts) { f.Listens = true }, Keep, ""},
		"off":                      {func(f *Facts) { f.Off = "waking is paused" }, Settle, "because waking is paused"},
		"awake and off":            {func(f *Facts) { f.Listens, f.Off = true, "waking is paused" }, Settle, "because waking is paused"},
		"awake without a number":   {func(f *Facts) { f.Listens, f.Number = true, "" }, Settle, "no wakeNumber"},
		"suspended":                {func(f *Facts) { f.IsSuspended = true }, Settle, "suspended"},
		"no number":                {func(f *Facts) { f.Number = "" }, Settle, "no wakeNumber"},
		"device at its limit":      {func(f *Facts) { f.Device.Count = Count{today, 2} }, Settle, "it has reached"},
		"tenant at its limit":      {func(f *Facts) { f.Tenant = Count{today, 5} }, Settle, "the tenant has reached"},
		"limits of yesterday":      {func(f *Facts) { f.Device.Count, f.Tenant = Count{today - 1, 2}, Count{today - 1, 5} }, Call, ""},
		"clock has gone back":      {func(f *Facts) { f.Tenant = Count{today + 1, 5} }, Settle, "the tenant has reached"},
		"just woken":               {called(platform.WakeAccepted, time.Minute), Settle, "accepted the call to wake the device at 11:59AM. The device has not been heard yet."},
		"woken long ago":           {called(platform.WakeAccepted, time.Hour), Call, ""},
		"just failed":              {called(platform.WakeFailed, time.Minute), Call, ""},
		"outcome unknown":          {called(platform.WakeUnknown, time.Minute), Settle, "not repeated"},
		"call in progress":         {called(platform.WakeCalling, time.Second), Keep, ""},
		"call of a crashed leader": {called(platform.WakeCalling, time.Minute), Settle, "not repeated"},
		"number corrected": {func(f *Facts) {
			called(platform.WakeAccepted, time.Minute)(f)
			f.Number = "+4918"
		}, Call, ""},
		"webhook corrected": {func(f *Facts) {
			called(platform.WakeAccepted, time.Minute)(f)
			f.Device.Revision, f.Revision = 4, 5
		}, Call, ""},
		"asleep again": {func(f *Facts) {
			called(platform.WakeAccepted, time.Minute)(f)
			f.LastHeard = now.Add(-time.Second)
		}, Call, ""},
	} {
		f := Facts{Subject: Subject{IsWaiting: true, Number: "+4917", LastHeard: now.AddDate(0, 0, -1)}, Now: now, Today: today, Limits: Limits{2, 5}}
		c.change(&f)
		action, status := Decide(&f)
		status = Current(status, now, f.LastHeard)
		says := status.Describe(func(t time.Time) string { return t.Format(time.Kitchen) })
		if action != c.action || !strings.Contains(says, c.says) {
			t.Errorf("%s: action %d, %q", name, action, says)
		}
	}
}

// Leaders whose clocks disagree about midnight take turns.
func TestADayDoesNotBeginTwice(t *testing.T) {
	var c Count
	for _, today := range []Day{101, 100, 101, 100, 101} {
		c = c.Add(today)
	}
	if c != (Count{101, 5}) {
		t.Errorf("the count is %+v", c)
	}
}
