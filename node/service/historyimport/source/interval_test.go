package source

import (
	"strings"
	"testing"
)

func TestTheEndOfADay(t *testing.T) {
	const refused = "set the option midnight"
	const fromTo = "meter;Datum;Od;Zeit;Wert"
	const ends = "meter;Datum;Zeit;Wert"
	for _, c := range []struct{ header, rows, query, want string }{
		{fromTo, "m;31.01.2025;23:45;00:00", "", refused},
		{fromTo, "m;31.01.2025;23:30;00:30", "", refused},
		{fromTo, "m;31.01.2025;00:00;00:15|m;31.01.2025;23:45;24:00", "", "01-31T00:15|02-01T00:00"},
		{fromTo, "m;31.01.2025;00:00;00:15|m;31.01.2025;23:45;00:00|m;01.02.2025;23:30;00:30", "midnight=end", "01-31T00:15|02-01T00:00|02-02T00:30"},
		{fromTo, "m;31.01.2025;23:45;00:00", "midnight=start", "01-31T00:00"},
		{fromTo, "m;31.01.2025;00:00;00:15|m;31.01.2025;23:45;00:00", "timeColumn=Od&startOfInterval=15m", "01-31T00:15|02-01T00:00"},
		{fromTo, "m;31.01.2025;23:45;00:00+01:00", "", refused},
		{"meter;Datum;Von;Bis;Wert", "m;31.01.2025;10:00;10:15", "", `if the column "Bis" has it`},
		{"meter;Datum;Von;Bis;Wert", "m;31.01.2025;10:00;10:15", "timeColumn=-", "01-31T00:00"},
		{ends, "a;31.01.2025;23:45|b;31.01.2025;23:45|a;31.01.2025;00:00|b;31.01.2025;00:00|a;01.02.2025;00:15", "", "T23:45|T23:45|" + refused + "|" + refused + "|02-01T00:15"},
		{ends, "a;31.01.2025;23:45|a;01.02.2025;00:00", "", "T23:45|02-01T00:00"},
		{ends, "a;31.01.2025;23:45|b;31.01.2025;00:00", "", "T23:45|01-31T00:00"},
		{ends, "a;31.01.2025;18:00|a;31.01.2025;12:00|a;31.01.2025;00:00", "", "T18:00|T12:00|01-31T00:00"},
		{"meter;Zeit;Wert", "a;31.01.2025 23:00|a;31.01.2025 00:00", "", "T23:00|" + refused},
		{"meter;Datum;Wert", "a;31.01.2025", "midnight=end", "02-01T00:00"},
	} {
		file := c.header + "\n" + strings.ReplaceAll(c.rows, "|", ";1\n") + ";1"
		expect(t, file, "series=w.v&timeZone=UTC&"+c.query, strings.Split(c.want, "|")...)
	}
}

func TestTheStartsOfIntervals(t *testing.T) {
	for _, c := range []struct{ cells, query, want string }{
		{"2025-01-31T23:00Z", "1h", "2025-02-01T00:00"},
		{"2025-01-31T23:00Z", "-", "2025-01-31T23:00"},
		{"2025-01-31T23:00Z", "", "Specify the length with the option startOfInterval"},
		{"30.03.2025 01:45", "15m&timeZone=Europe/Berlin", "2025-03-30T01:00"},
		{"26.10.2025 02:45|26.10.2025 02:45", "15m&timeZone=Europe/Berlin&repeatedHour=in-order", "T01:00|T02:00"},
		{"26.10.2025|26.10.2025 06:00", "1d&timeZone=Europe/Berlin", "2025-10-26T23:00|2025-10-27T05:00"},
		{"2025-09-06|2025-09-07", "1d&timeZone=America/Santiago", "2025-09-07T04:00|2025-09-08T03:00"},
		{"2025-03-01|2025-01-31", "1M&timeZone=Europe/Berlin", "2025-03-31T22:00|its month does not have"},
		{"2025-03-01", "9999y&timeZone=UTC", "after the year 4199"},
	} {
		file := "value;Hour Start\n1;" + strings.ReplaceAll(c.cells, "|", "\n1;")
		expect(t, file, "series=w.v&device=m&timeColumn=Hour Start&startOfInterval="+c.query, strings.Split(c.want, "|")...)
	}
	for name, want := range map[string]bool{"intervalStart": true, "Zeit von": true, "from_time": true, "Beginn": true, "Period": false, "Last restart": false} {
		if namesStart.MatchString(name) != want {
			t.Errorf("the column %q holds starts: got %t", name, !want)
		}
	}
}
