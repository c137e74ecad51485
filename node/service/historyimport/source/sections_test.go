package source

import (
	"strings"
	"testing"
)

func TestSectionsOfDifferentMetersAreNotMixed(t *testing.T) {
	const samePeriod = "have readings for the same period"
	for _, c := range []struct{ rows, want string }{
		{"Zähler;A|H|01.11.2025;1||Zähler;B|H|02.11.2025;2", "=1[|is not a date|Row 5 begins a section with another title"},
		{"Zähler;A|Ort;X|H|01.11.2025;1|Zähler;B|Ort;X|H|02.11.2025;2", "=1[|is not a date|is not a date|Row 5 begins"},
		{"H|01.11.2025;1|H|01.11.2025;2", "=1[|=2[|rows 1 and 3 " + samePeriod},
		{"H|01.11.2025;1|03.11.2025;2|H|02.11.2025;3", "=1[|=2[|=3[|" + samePeriod},
		{"Zähler;A|H|01.11.2025;1|Zähler;A|H|02.11.2025;2", "=1[|is not a date|=2["},
		{"H|01.11.2025;1|Summe;1|H|02.11.2025;2", "=1[|is not a date|=2["},
		{"H|01.09.2025;1|H|01.11.2025;3|H|01.10.2025;2", "=1[|=3[|=2["},
		{"H|01.10.2025;1|01.11.2025;2|H|01.11.2025;2|01.12.2025;3", "=1[|=2[|=2[|=3["},
	} {
		file := strings.NewReplacer("H", "time;value", "|", "\n").Replace(c.rows)
		expect(t, file, "device=m&series=w.v&timeZone=UTC", strings.Split(c.want, "|")...)
	}
	expect(t, "time;series;value\n01.11.2025;w.v;1\ntime;series;value\n01.11.2025;w.f;2", "device=m&timeZone=UTC", "w/v=1[", "w/f=2[")
	expect(t, "time;value\n26.10.2025 02:00;1\n26.10.2025 02:30;2\ntime;value\n26.10.2025 02:00;3",
		"device=m&series=w.v&timeZone=Europe/Berlin&repeatedHour=in-order", "T00:00", "T00:30", "T01:00")
}

func TestATitleThatLooksLikeAReading(t *testing.T) {
	const query = "device=m&series=w.v&timeZone=UTC&timeColumn=1&valueColumn=2"
	const file = "Export;01.12.2025\n01.12.2025 10:22;4711\nZeit;Stand [m3]\n01.11.2025 00:30;11,5\n"
	expect(t, file, query, "=4711[", "is not a date", "=11.5[", "Rows 1 and 3 could both be the header")
	expect(t, file, query+"&headerRow=3", "=11.5[m3]")
	expect(t, "Zeit;Stand\n01.11.2025;1\nn/a;n/a\n02.11.2025;2\nSumme;keine", query, "=1[", "is not a date", "=2[", "is not a date")
}

func TestAZoneInTheHeader(t *testing.T) {
	const other = "states another time zone"
	for _, c := range []struct{ name, zone, want string }{
		{"Time (UTC)", "Europe/Berlin", "set the option timeZone to UTC"},
		{"Time (UTC)", "UTC", "T12:00"},
		{"time_utc", "Europe/London", other},
		{"timestampUTC", "%2B01:00", other},
		{"Time [GMT+2]", "%2B02:00", "T10:00"},
		{"Time (UTC-05:00)", "UTC", "set the option timeZone to -05:00"},
		{"Zeit (MEZ/MESZ)", "Europe/Berlin", "T10:00"},
		{"Time CEST", "Europe/Berlin", "T10:00"},
		{"Time (CET)", "Europe/London", other},
		{"Time (Europe/Warsaw)", "Europe/Berlin", "T10:00"},
		{"Time (America/New_York)", "Europe/Berlin", other},
		{"Date/Time", "Europe/Berlin", "T10:00"},
		{"Dutch time", "Europe/Berlin", "T10:00"},
	} {
		file := c.name + ";value\n2025-07-01 12:00;1\n2025-07-02T12:00Z;2"
		expect(t, file, "device=m&series=w.v&timeColumn=1&timeZone="+c.zone, c.want, "07-02T12:00")
	}
}

func TestARowWithTooManyCells(t *testing.T) {
	expect(t, "meter,time,value\n"+strings.Repeat(",", 1<<20)+"\nm,2025-01-01T00:00Z,1", "series=w.v", "has too many cells", "=1[")
}
