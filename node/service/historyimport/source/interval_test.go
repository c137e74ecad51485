package source

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestTheEndOfADay(t *testing.T) {
	const refused = "set the option midnight"
	const fromTo = "meter;Datum;Od;Zeit;Wert"
	const ends = "meter;Datum;Zeit;Wert"
	const gasDay = "m;31.01.2025;22:00;23:00|m;31.01.2025;23:00;00:00|m;31.01.2025;00:00;01:00|m;31.01.2025;01:00;02:00"
	for _, c := range []struct{ header, rows, query, want string }{
		{fromTo, "m;31.01.2025;23:45;00:00", "", refused},
		{fromTo, "m;31.01.2025;23:30;00:30", "", refused},
		{fromTo, "m;31.01.2025;00:00;00:15|m;31.01.2025;23:45;24:00", "", "01-31T00:15|02-01T00:00"},
		{fromTo, "m;31.01.2025;00:00;00:15|m;31.01.2025;23:45;00:00|m;01.02.2025;23:30;00:30", "midnight=end", "01-31T00:15|02-01T00:00|02-02T00:30"},
		{fromTo, "m;31.01.2025;23:45;00:00", "midnight=start", "01-31T00:00"},
		{fromTo, "m;31.01.2025;00:00;00:15|m;31.01.2025;23:45;00:00", "timeColumn=Od&startOfInterval=15m", "01-31T00:15|02-01T00:00"},
		{fromTo, "m;31.01.2025;23:45;00:00+01:00", "", refused},
		{"meter;Datum;Von;Bis;Wert", "m;31.01.2025;10:00;10:15", "", `if the column "Von" has the start of an interval`},
		{"meter;Datum;Von;Bis;Wert", "m;31.01.2025;10:00;10:15", "timeColumn=-", "01-31T00:00"},
		{ends, "a;31.01.2025;23:45|b;31.01.2025;23:45|a;31.01.2025;00:00|b;31.01.2025;00:00|a;01.02.2025;00:15", "", "T23:45|T23:45|" + refused + "|" + refused + "|02-01T00:15"},
		{ends, "a;31.01.2025;23:45|a;01.02.2025;00:00", "", "T23:45|02-01T00:00"},
		{ends, "a;31.01.2025;23:45|b;31.01.2025;00:00", "", "T23:45|01-31T00:00"},
		{ends, "a;31.01.2025;18:00|a;31.01.2025;12:00|a;31.01.2025;00:00", "", "T18:00|T12:00|01-31T00:00"},
		{ends, "a;01.02.2025;00:15|a;31.01.2025;00:00|a;31.01.2025;23:45|a;31.01.2025;23:30", "", "T00:15|" + refused + "|T23:45|T23:30"},
		{ends, "a;31.01.2025;00:00|a;31.01.2025;23:45|a;31.01.2025;23:30", "", refused + "|T23:45|T23:30"},
		{ends, "a;31.01.2025;00:00|a;31.01.2025;23:45|a;31.01.2025;23:30", "midnight=end", "02-01T00:00|T23:45|T23:30"},
		{ends, "a;01.02.2025;00:00|a;31.01.2025;12:00|a;31.01.2025;00:00", "", "02-01T00:00|T12:00|01-31T00:00"},
		{ends, "a;31.01.2025;00:00|a;31.01.2025;23:45|a;31.01.2025;00:00|a;01.02.2025;00:15", "midnight=end", "cannot all end|T23:45|cannot all end|T00:15"},
		{ends, "a;31.01.2025;20:00|a;31.01.2025;22:00|a;31.01.2025;03:00|a;31.01.2025;01:00", "", "T20:00|T22:00|01-31T03:00|01-31T01:00"},
		{ends, "a;31.01.2025;02:00|a;31.01.2025;01:00|a;31.01.2025;23:00", "", "calendar date|calendar date|T23:00"},
		{ends, "a;31.01.2025;18:00|a;31.01.2025;06:00", "", "T18:00|01-31T06:00"},
		{fromTo, gasDay, "midnight=end", "01-31T23:00|02-01T00:00|calendar date|calendar date"},
		{fromTo, gasDay, "timeColumn=Od&startOfInterval=1h", "01-31T23:00|02-01T00:00|calendar date|calendar date"},
		{fromTo, gasDay, "midnight=start", "01-31T23:00|01-31T00:00|01-31T01:00|01-31T02:00"},
		{"meter;Zeit;Wert", "a;31.01.2025 23:00|a;31.01.2025 00:00", "", "T23:00|" + refused},
		{"meter;Datum;Wert", "a;31.01.2025", "midnight=end", "02-01T00:00"},
	} {
		file := c.header + "\n" + strings.ReplaceAll(c.rows, "|", ";1\n") + ";1"
		expect(t, file, "series=w.v&timeZone=UTC&"+c.query, strings.Split(c.want, "|")...)
	}
}

func TestTheEndOfADayFarDownInAFile(t *testing.T) {
	const count = openingRows + 2000
	var rows []string
	for i := range count {
		rows = append(rows, time.Date(2025, 1, 1, 1+i, 0, 0, 0, time.UTC).Format("02.01.2006 15:04")+";1")
	}
	read := func() ([]string, error) {
		lines, _, err := readAll("time;value\n"+strings.Join(rows, "\n"), optionsOf(t, "device=m&series=w.v&timeZone=UTC"))
		return slices.DeleteFunc(lines, func(line string) bool { return strings.Contains(line, "w/v=1") }), err
	}
	for _, c := range []struct {
		odd                   int // a row at 00:00 that gets the date of the row before it
		isReversed, isRefused bool
	}{{count - 1, false, false}, {23, true, true}} {
		original := slices.Clone(rows)
		rows[c.odd] = rows[c.odd-1][:len("01.01.2025")] + " 00:00;1"
		if c.isReversed {
			slices.Reverse(rows)
		}
		problems, err := read()
		isReported := len(problems) == 1 && strings.Contains(problems[0], "set the option midnight")
		if (err != nil) != c.isRefused || !c.isRefused && !isReported {
			t.Errorf("%+v: got the problems %q and %v", c, problems, err)
		}
		rows = original
	}
	slices.Reverse(rows)
	problems, err := read()
	if len(problems) > 0 || err != nil {
		t.Errorf("a regular file has the problems %q and %v", problems, err)
	}
}

func TestTheStartsOfIntervals(t *testing.T) {
	for _, c := range []struct{ cells, query, want string }{
		{"2025-01-31T23:00Z", "1h", "2025-02-01T00:00"},
		{"2025-01-31T23:00Z", "-", "2025-01-31T23:00"},
		{"2025-01-31T23:00Z", "", "Specify the length with the option startOfInterval"},
		{"30.03.2025 01:45", "15m&timeZone=Europe/Berlin", "2025-03-30T01:00"},
		{"26.10.2025 02:45|26.10.2025 02:45", "15m&timeZone=Europe/Berlin&repeatedHour=in-order", "T01:00|T02:00"},
		{"30.03.2025", "24h&timeZone=Europe/Berlin", "2025-03-30T22:00"},
		{"2025-03-30T00:00+01:00", "24h&timeZone=Europe/Berlin", "2025-03-30T22:00"},
		{"26.10.2025|27.10.2025", "24h&timeZone=Europe/Berlin", "2025-10-26T23:00|2025-10-27T23:00"},
		{"25.10.2025 06:00|26.10.2025 06:00", "24h&timeZone=Europe/Berlin", "2025-10-26T05:00|2025-10-27T05:00"},
		{"30.03.2025 00:00|30.03.2025 06:00", "6h&timeZone=Europe/Berlin", "T04:00|T10:00"},
		{"30.03.2025 00:00|30.03.2025 07:00", "6h&timeZone=Europe/Berlin", "T05:00|T11:00"},
		{"30.03.2025 00:00", "2h&timeZone=Europe/Berlin", "T01:00"},
		{"2025-03-30T00:00+01:00|2025-03-30T03:00+02:00", "3h&timeZone=Europe/Berlin", "T01:00|T04:00"},
		{"2025-03-29T23:00Z|2025-03-30T22:00Z", "24h&timeZone=Europe/Berlin", "03-30T22:00|03-31T22:00"},
		{"2025-03-29T23:00Z|2025-03-30T23:00Z", "24h&timeZone=Europe/Berlin", "03-30T23:00|03-31T23:00"},
		{"2025-03-09T00:00Z|2025-03-09T06:00Z", "6h&timeZone=America/Chicago", "T06:00|T12:00"},
		{"2025-03-30T00:00+01:00|2025-03-31T00:00+02:00", "24h", "specify the option timeZone|specify the option timeZone"},
		{"26.10.2025", "1d&timeZone=Europe/Berlin", "2025-10-26T23:00"},
		{"26.10.2025 06:00", "1d&timeZone=Europe/Berlin", "2025-10-27T05:00"},
		{"31.01.2025 00:00|31.01.2025 00:15", "1h&timeZone=UTC", "would overlap, as row 3|would overlap, as row 3"},
		{"1738282500|1738281600", "1h&timeFormat=unix", "would overlap|would overlap"},
		{"2025-01-31T00:00:03Z|2025-01-31T00:15:01Z|2025-01-31T02:00Z", "15m", "T00:15:03|T00:30:01|T02:15"},
		{"2025-09-06|2025-09-07", "1d&timeZone=America/Santiago", "2025-09-07T04:00|2025-09-08T03:00"},
		{"2025-03-01|2025-01-31", "1M&timeZone=Europe/Berlin", "2025-03-31T22:00|its month does not have"},
		{"2025-03-01", "9999y&timeZone=UTC", "after the year 4199"},
	} {
		file := "value;Hour Start\n1;" + strings.ReplaceAll(c.cells, "|", "\n1;")
		expect(t, file, "series=w.v&device=m&timeColumn=Hour Start&startOfInterval="+c.query, strings.Split(c.want, "|")...)
	}
	for name, want := range map[string]bool{"intervalStart": true, "Zeit von": true, "from_time": true, "Beginn": true,
		"Date de début": true, "Van": true, "Van (UTC)": true, "Desde": true, "Inizio": true, "Início": true, "Zeit (ab)": true,
		"Intervallbeginn": true, "Messbeginn": true, "Lieferbeginn": true, "Anfang": true,
		"Tijd van meting": false, "Ablesung": false, "Period": false, "Last restart": false} {
		if namesStart.MatchString(name) != want {
			t.Errorf("the column %q holds starts: got %t", name, !want)
		}
	}
}

func TestATimeOfDayInAColumnThatIsNotImported(t *testing.T) {
	const query = "device=m&series=w.v&timeZone=UTC"
	const repeated = "several rows for one date, as row 4 shows"
	for _, hours := range [][2]string{
		{"1", "24"}, {"00:00-00:15", "00:15-00:30"}, {"0030", "0100"}, {"00.30", "01.00"}, {"00h30", "01h00"}, {"1 AM", "2 AM"},
		{"13.11.2025 00:15", "13.11.2025 00:30"},
	} {
		for _, midnight := range []string{"", " 00:00:00"} {
			file := fmt.Sprintf("date;x;value\n13.11.2025%[1]s;%[2]s;1\n14.11.2025%[1]s;%[2]s;2\n13.11.2025%[1]s;%[3]s;3", midnight, hours[0], hours[1])
			expect(t, file, query, repeated, repeated, repeated)
			expect(t, file, query+"&timeColumn=-", "11-13T00:00", "11-14T00:00", "11-13T00:00")
		}
	}
	expect(t, "date;hour;value\n13.11.2025;24;1", query+"&timeColumn=hour", "as one time with a colon")
	expect(t, "date;value\n13.11.2025;1\n13.11.2025;2", query, "=1[", "=2[")
	expect(t, "meter;date;series;x;value\na;13.11.2025;w.v;;1\nb;13.11.2025;w.v;;2\nb;13.11.2025;w.f;;3", "timeZone=UTC", "=1[", "=2[", "=3[")
	expect(t, "date,time,half,value\n2025-11-13,12:00,AM,1\n2025-11-13,11:00,AM,2\n2025-11-13,12:00,PM,3\n2025-11-13,1:00,PM,4\n2025-11-14,14:00,PM,5",
		query, "put both into one cell", "T11:00", "T12:00", "put both into one cell", "T14:00")
}

func TestIntervalsAtAChangeOfTheClocks(t *testing.T) {
	const query = "device=m&series=w.v&timeZone=Europe/Berlin&repeatedHour=in-order&timeColumn="
	const advice = `name the column "von" with the option timeColumn`
	const autumn = "Datum;von;bis;value\n26.10.2025;00:00;01:00;1\n26.10.2025;01:00;02:00;1\n" +
		"26.10.2025;02:00;03:00;1\n26.10.2025;02:00;03:00;1\n26.10.2025;03:00;04:00;1"
	expect(t, autumn, query+"bis", "25T23:00", advice, advice, advice, "T03:00")
	expect(t, autumn, query+"von&startOfInterval=1h", "25T23:00", "T00:00", "T01:00", "T02:00", "T03:00")
	const spring = "von;bis;value\n30.03.2025 01:45;30.03.2025 02:00;1\n30.03.2025 03:00;30.03.2025 03:15;1"
	expect(t, spring, query+"bis", advice, "T01:15")
	expect(t, spring, query+"von&startOfInterval=15m", "T01:00", "T01:15")
}

func TestRowsBetweenTheHeaderAndTheReadings(t *testing.T) {
	for _, c := range []struct{ headings, query, want string }{
		{"Zeit;Stand [m3]|Zähler 4711;", "", "is not a date|=10[m3]"},
		{"Zeit;Stand [Wh]|Zähler 4711;", "unit=kWh", `the file has the unit "Wh"`},
		{"Zeit;Stand [Wh]|Uhr;Ist", "unit=kWh", "Rows 1 and 2 could both be the header"},
		{"von;Stand|Uhr;kWh", "", "Rows 1 and 2 could both be the header"},
		{"von;Stand|;kWh", "", "seems to hold the start"},
		{"Zeit;Stand|;Wh", "unit=kWh", `Row 2 has "Wh" in the column "Stand"`},
		{"Zeit;Stand|;Wh", "", `Row 2 has "Wh" in the column "Stand"`},
		{"Zeit;Stand|;[Wh]", "unit=Wh", "=10[Wh]"},
	} {
		file := strings.ReplaceAll(c.headings, "|", "\n") + "\n01.10.2025 00:15;10"
		expect(t, file, "device=m&series=w.v&timeZone=UTC&timeColumn=1&valueColumn=2&"+c.query, strings.Split(c.want, "|")...)
	}
}
