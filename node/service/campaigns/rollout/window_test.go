package rollout

import (
	"testing"
	"time"
)

func TestWindowWait(t *testing.T) {
	const berlin = "Europe/Berlin" // its clocks change on 29 March and 25 October 2026, at 01:00 UTC
	for _, c := range []struct{ from, to, zone, offset, now, want string }{
		{"01:00", "04:00", "", "", "01-10 01:00:00", "0s"},
		{"01:00", "04:00", "", "", "01-10 00:59:59", "1s"},
		{"01:00", "04:00", "", "", "01-10 03:59:51", "0s"},
		{"01:00", "04:00", "", "", "01-10 03:59:53", "21h0m7s"}, // a permit would outlast it
		{"22:00", "02:00", "", "", "01-10 23:59:59", "0s"},
		{"22:00", "02:00", "", "", "01-10 02:00:00", "20h"},
		{"00:00", "24:00", "", "", "01-10 23:59:59", "0s"},
		{"01:00", "04:00", berlin, "+09:00", "01-09 23:00:00", "1h"},
		{"01:00", "04:00", berlin, "", "07-09 22:00:00", "1h"},
		{"01:00", "04:00", "Mars/Base", "+02:00", "01-09 22:00:00", "1h"},
		{"01:00", "04:00", "../zone", "noon", "01-09 22:00:00", "3h"},
		{"04:00", "05:00", berlin, "", "03-28 23:00:00", "3h"},
		{"02:30", "04:00", berlin, "", "03-28 23:00:00", "2h"},  // it opens when the clocks jump into it
		{"02:00", "03:00", berlin, "", "03-28 23:00:00", "25h"}, // that night has no such hour
		{"04:00", "05:00", berlin, "", "10-24 22:00:00", "5h"},
		{"02:00", "02:30", berlin, "", "10-25 00:45:00", "15m"}, // that night has it twice
	} {
		now, err := time.Parse(time.DateTime, "2026-"+c.now)
		w := &Window{From: c.from, To: c.to, Zone: "UTC"}
		if got := Duration(w.Wait(now, &Facts{Zone: c.zone, Offset: c.offset})); err != nil || got.String() != c.want {
			t.Errorf("%+v: %s, %v", c, got, err)
		}
	}
	if got := (*Window)(nil).Wait(time.Now(), &Facts{}); got != 0 {
		t.Errorf("without a window: %s", got)
	}
}

func TestZonesAsDevicesWriteThem(t *testing.T) {
	for text, minutes := range map[string]int{
		"Z": 0, "UTC": 0, "+02:00": 120, "+0200": 120, "+02": 120, "+2": 120, "UTC+2": 120, "utc +02:00": 120,
		"GMT-3:30": -210, "-0030": -30, "+545": 345, "Asia/Kathmandu": 345, "Etc/GMT+2": -120,
	} {
		zone := findZone(text)
		if zone == nil {
			t.Errorf("%q is not read", text)
		} else if _, seconds := time.Date(2026, 1, 1, 0, 0, 0, 0, zone).Zone(); seconds != 60*minutes {
			t.Errorf("%q is %d s from UTC, want %d min", text, seconds, minutes)
		}
	}
	for _, text := range []string{"", "2", "+15", "+02:60", "+7200", "Local", "Europe", "Europe//Berlin"} {
		if zone := findZone(text); zone != nil {
			t.Errorf("%q is read as %s", text, zone)
		}
	}
}
