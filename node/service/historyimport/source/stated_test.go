package source

import (
	"strings"
	"testing"
)

func TestOptionsDoNotOverrideWhatTheFileStates(t *testing.T) {
	const (
		otherUnit = `the file has the unit "Wh", but "kWh"`
		otherZone = "states another time zone"
		otherEnd  = "says that the interval does not last"
		kWh       = "unit=kWh&valueColumn=2"
		monthly   = "timeColumn=From&startOfInterval=1M"
		quarterly = "timeColumn=From&startOfInterval=15m"
	)
	for _, name := range []string{"UNITS", "UOM", "Unit of measure", "Maßeinheit", "Unité"} {
		expect(t, "time;value;"+name+"\n2025-12-01;900;Wh\n2025-12-02;1;kWh", "device=m&series=w.v&timeZone=UTC&unit=kWh", otherUnit, "=1[kWh]")
	}
	expect(t, "time;Units\n2025-12-01;9", "device=m&series=Units%3Dw.v&timeZone=UTC", "=9[]")
	for _, c := range []struct{ rows, query, want string }{
		{"time;value;Units|2025-12-01;900;12", kWh, "=900[kWh]"},
		{"time;Verbrauch in Wh|2025-12-01;900", kWh, otherUnit},
		{"time;energy_Wh|2025-12-01;900", kWh, otherUnit},
		{"time;energy_kwh|2025-12-01;900", kWh, "=900[kWh]"},
		{"time;Phase L|2025-12-01;900", kWh, "=900[kWh]"},
		{"Einheit;Wh||time;value|2025-12-01;900", kWh, otherUnit},
		{"# Unit: Wh|time;value|2025-12-01;900", kWh, otherUnit},
		{"Einheit;kWh|time;value|2025-12-01;900", kWh, "=900[kWh]"},
		{"Unit;Flat 4|time;value|2025-12-01;900", kWh, "=900[kWh]"},
		{"time;value|2025-12-01;987,5 l", "", `if "l" is its unit, specify that with the option unit`},

		{"Zeitzone;UTC|time;value|2025-12-01 08:00;1", "", "row 1 " + otherZone},
		{"Zeitzone;MEZ|time;value|2025-07-01 08:00;1", "", "T06:00"},
		{"Time zone;(UTC+01:00) Berlin|time;value|2025-07-01 08:00;1", "", "T06:00"},
		{"time;timezone;value|2025-12-01 08:00;America/New_York;1|2025-12-01 09:00;Europe/Paris;1", "", otherZone + "|T08:00"},
		{"time;timezone;value|2025-12-01T08:00Z;America/New_York;1", "", "T08:00"},
		{"time;UTC offset;value|2025-03-30 01:00;+01:00;1|2025-03-30 03:00;+02:00;1|2025-03-30 04:00;+01:00;1", "", "T00:00|T01:00|" + otherZone},

		{"From;To;value|2025-09-15;2025-10-15;30|2025-10-15;2025-12-20;66", monthly, "10-14T22:00|" + otherEnd},
		{"From;To;value|01.11.2025;30.11.2025;1|01.12.2025;31.12.2025 23:59:59;1", monthly, "11-30T23:00|12-31T23:00"},
		{"From;End time;value|2025-12-01 23:30;23:44;1|2025-12-01 23:45;24:00;1|2025-12-02 00:00;01:00;1", quarterly, "T22:45|T23:00|" + otherEnd},
		{"From;To;value|2025-12-01T08:00Z;2025-12-01T09:15+01:00;1|2025-12-01T08:15Z;2025-12-01T09:15Z;1", quarterly, "T08:15|" + otherEnd},
		{"From;Valid to;value|2025-12-01;2030-01-01;1", monthly, "12-31T23:00"},
	} {
		expect(t, strings.ReplaceAll(c.rows, "|", "\n"), "device=m&series=w.v&timeZone=Europe/Berlin&"+c.query, strings.Split(c.want, "|")...)
	}
}
