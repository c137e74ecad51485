package source

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/series"
	"dormouse/node/api"
)

// readAll returns a line for each reading and each problem of a file.
func readAll(file string, o Options) (lines []string, d Description, err error) {
	r, err := Open(context.Background(), strings.NewReader(file), int64(len(file)), o)
	if err != nil {
		return nil, d, err
	}
	err = r.Read(func(one *Reading) error {
		at := time.UnixMilli(one.Time).UTC().Format("2006-01-02T15:04:05.999")
		lines = append(lines, fmt.Sprintf("%d %s:%s %s %s %s/%s=%s[%s]", one.Row, one.Device.By, one.Device.Name, at, cmp.Or(one.Type, one.Series.Fragment),
			one.Series.Fragment, one.Series.Name, one.Value, one.Series.Unit))
		if one.DeviceTime != 0 {
			lines[len(lines)-1] += fmt.Sprint(" @", one.DeviceTime)
		}
		return nil
	}, func(p Problem) error {
		lines = append(lines, p.String())
		return nil
	})
	return lines, r.Describe(), err
}

func optionsOf(t testing.TB, query string) Options {
	t.Helper()
	q, err := url.ParseQuery(query)
	if err != nil {
		t.Fatal(err)
	}
	o, err := ParseOptions(q)
	if err != nil {
		t.Fatal(err)
	}
	return o
}

// expect reads a file, and checks that each line of the result contains the corresponding text.
func expect(t *testing.T, file, query string, want ...string) Description {
	t.Helper()
	got, d, err := readAll(file, optionsOf(t, query))
	if err != nil {
		got = append(got, "refused: "+err.Error())
	}
	if !slices.EqualFunc(got, want, strings.Contains) {
		t.Errorf("%.200q with %s:\ngot  %s\nwant %s", file, query, strings.Join(got, "\n     "), strings.Join(want, "\n     "))
	}
	return d
}

var tables = []struct {
	name, file, query string
	want              []string
}{
	{"the export of 0.6.0", "time,source,device_name,fragment.series,value,unit\r\n" +
		"2025-01-01T01:00:00.250+01:00,4711,Kitchen,c8y_Temperature.T,21.125,°C\r\n", "",
		[]string{"2 id:4711 2025-01-01T00:00:00.25 c8y_Temperature c8y_Temperature/T=21.125[°C]"}},
	{"joined exports, one of them incomplete", strings.Repeat("\ufefftime,source,device_name,fragment.series,value,unit,endpoint,type\n"+
		"2025-01-01T00:00:00.000Z,1,\"a\nb\",w.v,1,,'=m,t\n2025-01-01T00:00:00.000Z,2,Pump,w.v.x,-2,'-,,t\n", 2) +
		"\"INCOMPLETE: the export failed here.\n", "", []string{
		"2 endpoint:=m 2025-01-01T00:00:00 t w/v=1[]", "4 id:2 2025-01-01T00:00:00 t w/v.x=-2[-]", "6 endpoint:=m", "8 id:2",
		"row 9: the export that wrote this file failed"}},
	{"the times of the devices' clocks", "time,source,fragment.series,value,device_time\n" +
		"2025-01-02T00:00Z,1,w.v,1,2025-01-01 01:00:00.5+01\n2025-01-02T00:00Z,1,w.v,2,soon\n2025-01-02T00:00Z,1,w.v,3,2025-01-01 01:00\n", "",
		[]string{"w/v=1[] @1735689600500", `row 3, column "device_time": "soon" is not a date`, "has no offset from UTC"}},
	{"summaries", "time,source,device_name,fragment.series,count,min,max,mean,last,unit,endpoint\n2025-01-01T00:00Z,1,m,w.v,1,2,2,2,2,l,m\n", "",
		[]string{"The file holds summaries, which cannot be imported."}},
	{"an export that a German Excel has saved again", "time;source;device_name;fragment.series;value;unit\n" +
		"2025-01-01T00:00:00.000Z;4,71123E+17;K;w.v;1;m3\n2025-01-01T00:00:00.000Z;7;K;w.v;1.234;m3\n", "",
		[]string{"a spreadsheet has rounded", "specify the option decimalMark"}},
	{"German Excel", "sep=;\r\nAblesungen 2025;;;;;\r\n;;;;;\r\nZ\xe4hler-Nr.;Datum;Uhrzeit;Stand;Einheit;Bemerkung\r\n" +
		"=\"00123\";03.04.2025;14:00;1.234,5;m\xb3;Rohr 3/4\"\r\n00124;03.04.25;24:00;12,345;m\xb3\r\n;;;;;\r\nSumme;;;1.246,845;;\r\n\x1a",
		"encoding=windows-1252&deviceColumn=zählernr.&valueColumn=Stand&series=water.volume&timeZone=Europe/Berlin&unit=m3", []string{
			"5 endpoint:00123 2025-04-03T12:00:00 water water/volume=1234.5[m3]", "6 endpoint:00124 2025-04-03T22:00:00 water water/volume=12.345[m3]",
			`row 8, column "Uhrzeit": the time is missing`}},
	{"Polish Excel with a column for each series", "Wodomierz;Data;Stan [m3];Przep\xb3yw (l/h);Ulica\n7;2025-01-31;1\xa0234,567;;D\xb3uga\n7;01.02.2025 r.;2;0,5;\n",
		"encoding=windows-1250&deviceColumn=Wodomierz&series=Stan%3Dwater.volume&series=przepływ%3Dwater.flow&timeZone=Europe/Warsaw&externalIdType=sap&type=meter",
		[]string{"2 external-id:7 2025-01-30T23:00:00 meter water/volume=1234.567[m3]", "3 external-id:7 2025-01-31T23:00:00 meter water/volume=2[m3]", "water/flow=0.5[l/h]"}},
	{"columns that are named like series", "endpoint\ttime\tw.v [m3]\tb.l\nm\t2025-01-01T00:00Z\t1\tn/a\n", "",
		[]string{"w/v=1[m3]", `row 2, column "b.l": "n/a" is not a number`}},
	{"an abbreviation is no series", "endpoint,time,Lfd.Nr,Stand\nm,2025-01-01T00:00Z,1,2\n", "", []string{"No column is known to hold values"}},
	{"names of series", "meter|time|series|value\nm|2025-01-01T00:00Z|VOL|1\nm|2025-01-01T00:00Z|BAT|2\nm|2025-01-01T00:00Z|time.x|2\nm|2025-01-01T00:00Z|a.b|\n",
		"series=vol%3Dwater.volume [l]", []string{"water/volume=1[l]", `"BAT" is not a fragment and a series`, "cannot have the name", "the value is missing"}},
	{"another unit", "meter,time,value,unit\nm,2025-01-01T00:00Z,1,l\nm,2025-01-01T00:00Z,2,\nm,2025-01-01T00:00Z,3 m³,m3\nm,2025-01-01T00:00Z,3 l,m3\n",
		"series=w.v&unit=m3", []string{`the file has the unit "l", but "m3"`, "=2[m3]", "=3[m3]", `"3 l" is not a number`}},
	{"another unit in the header", "meter,time,value [l]\n", "series=w.v&unit=m3", []string{`the file has the unit "l"`}},
	{"a second header with another unit", "meter;time;value [l]\n\nmeter;time;value [m3]\nm;2025-01-01T00:00Z;1.5\n", "series=w.v",
		[]string{"is not a date", "Row 3 is a header that differs"}},
	{"a second header with swapped columns", "meter;time;a.x;a.y\nmeter;time;a.y;a.x\nm;2025-01-01T00:00Z;1;2\n", "",
		[]string{"is not a date", "Row 2 is a header that differs"}},
	{"a footer is no header", "meter;time;value\nMeter;total;5\nm;2025-01-01T00:00Z;1\n", "series=w.v", []string{"is not a date", "w/v=1"}},
	{"no header", "20250101;013000;5,5\n", "header=no&device=m&dateColumn=1&timeColumn=2&valueColumn=3&series=w.v&timeZone=UTC",
		[]string{"1 endpoint:m 2025-01-01T01:30:00 w w/v=5.5[]"}},
	{"a reading is no header", "m,2025-01-01T00:00Z,5\nm,2025-01-02T00:00Z,6\n", "deviceColumn=1&timeColumn=2&valueColumn=3&series=w.v",
		[]string{"set the option header to no"}},
	{"columns by number below a title", "sep=,\r\n2025 report,,\r\nSerial,4711,\r\n\r\n,Yield,Feed-in\r\nDD.MM.YYYY,[Wh],Sum [l]\r\nn/a,1,1\r\n31.01.2025,2,3\r\n",
		"device=m&timeColumn=1&valueColumn=3&series=w.v&timeZone=UTC", []string{`row 7, column "DD.MM.YYYY": "n/a" is not a date`, "8 endpoint:m 2025-01-31T00:00:00 w w/v=3[l]"}},
	{"a title with another delimiter", "Export; all meters\nWhen,Stand\n31.01.2025,2\n", "device=m&timeColumn=1&valueColumn=2&series=w.v&timeZone=UTC", []string{"=2["}},
	{"a delimiter line above a table without a header", "sep=;\n31.01.2025;2;x\n", "header=no&device=m&timeColumn=1&valueColumn=2&series=w.v&timeZone=UTC",
		[]string{"2 endpoint:m"}},
	{"the row of the header", "31.01.2025;Report\nWhen;Stand [l]\n31.01.2025;2\n", "headerRow=2&device=m&timeColumn=1&valueColumn=2&series=w.v&timeZone=UTC",
		[]string{"3 endpoint:m 2025-01-31T00:00:00 w w/v=2[l]"}},
	{"two tables of InfluxDB", strings.Repeat("#group,false,false,false\n#datatype,long,dateTime:RFC3339,double\n#default,,,\n,table,_time,_value\n,0,2025-01-01T00:00:00Z,1\n\n", 2),
		"device=m&series=w.v", []string{"5 endpoint:m", "11 endpoint:m"}},
	{"serial dates with a column for the time of day", "meter;date;time;value\nm;45658;0,25;1\nm;45658;06:15;1\nm;45658;1;1\nm;45658;14.30;1\n",
		"series=w.v&timeZone=UTC&timeFormat=excel", []string{"2025-01-01T06:00:00", "2025-01-01T06:15:00", "2025-01-02T00:00:00", "is not a date"}},
	{"a decimal comma in a column that is not imported", "meter,time,value,flow\nm,2025-01-01T00:00Z,1.004,\"2,5 l/h\"\n", "series=w.v", []string{"specify the option decimalMark"}},
	{"a date of a database", "meter;Datum;Zeit;Wert\nm;01.02.2025 00:00:00;6:15;1\nm;01.02.2025;0.25;1\nm;01.02.2025 05:00;06:00;1\n", "series=w.v&timeZone=UTC",
		[]string{"2025-02-01T06:15:00", "is not a date and time", "is not a date and time"}},
	{"a forgotten time of day", "meter;Tag;Uhrzeit;Wert\nm;01.02.2025;06:15;1\n", "series=w.v&timeZone=UTC&timeColumn=Tag",
		[]string{`if the column "Uhrzeit" has it`}},
	{"cells in the wrong columns", "meter,time,value,remark\nm,2025-01-01T00:00Z,1,5,\nm,2025-01-01T00:00Z\nm,2025-01-01T00:00Z,2,,\n", "series=w.v",
		[]string{"row 2: the number of cells is 5", "row 3: the number of cells is 2", "=2[]"}},
	{"stray quotes hide no row", "meter,time,value,remark\nm,2025-01-01T00:00Z,1,\"\nm,2025-01-01T00:00Z,2,\nm,2025-01-01T00:00Z,3,\"\n" +
		"m, \"2025-01-01T00:00Z\" ,4,\"a \"\"b\"\"\"\n", "series=w.v", []string{"row 2: the row has a quote", "=2[]", "row 4: the row has text after the closing quote", "=4[]"}},
	{"a display name", "device_name,time,value\nKitchen,2025-01-01T00:00Z,1\n", "series=w.v", []string{`option deviceColumn, or specify the option device. Row 1 has the columns "device_name"`}},
	{"one device for a table of many", "meter,time,value\n", "series=w.v&device=m", []string{"would mix their readings"}},
	{"a column twice", "meter,time,value,Value\n", "series=w.v", []string{"Several columns have the name"}},
	{"a missing column", "meter;time;a\n", "series=a%3Dw.v&series=b%3Dw.f", []string{`The table has no column "b". Row 1 has the columns "meter", "time", "a".`}},
	{"a legacy encoding", "meter,time,value\n\xe4,2025-01-01T00:00Z,1\n", "series=w.v", []string{"Line 2 is not valid UTF-8"}},
	{"an empty file", "", "", []string{"The file is empty"}},
	{"gzip", "\x1f\x8b\x08", "", []string{"compressed with gzip"}},
	{"a damaged workbook", "PK\x03\x04", "", []string{"damaged"}},
	{"a damaged Parquet file", "PAR1PAR1", "", []string{"the Parquet file cannot be read"}},
}

func TestTables(t *testing.T) {
	for _, c := range tables {
		t.Run(c.name, func(t *testing.T) { expect(t, c.file, c.query, c.want...) })
	}
}

func TestTimes(t *testing.T) {
	const berlin = "timeZone=Europe/Berlin"
	const inPairs = berlin + "&repeatedHour=in-pairs"
	const inOrder = berlin + "&repeatedHour=in-order"
	for _, c := range []struct{ cells, query, want string }{
		{"2025-04-03 14:00:00-0530", "", "2025-04-03T19:30:00"},
		{"2025-04-03 14:00:00.123456+02", "", "2025-04-03T12:00:00.123"},
		{"2025-04-03 14:00 UTC", berlin, "2025-04-03T14:00:00"},
		{"20250403T140000Z", "", "2025-04-03T14:00:00"},
		{"2025-04-03 14:00", "", "specify the option timeZone"},
		{"2025-04-03", "", "specify the option timeZone"},
		{"2025/4/3 2:00", berlin, "2025-04-03T00:00:00"},
		{"20250403140000", berlin, "2025-04-03T12:00:00"},
		{"202504031400", berlin, "not evident"},
		{"202504031400", berlin + "&timeFormat=ymd", "2025-04-03T12:00:00"},
		{"3.4.2025, 14.00 Uhr", berlin, "2025-04-03T12:00:00"},
		{"3. März 2025 14:00 MEZ", berlin, "2025-03-03T13:00:00"},
		{"3 października 2025 r. 14:00", berlin, "2025-10-03T12:00:00"},
		{"03-APR-25 12.30.00.000000 AM", "timeZone=UTC", "2025-04-03T00:30:00"},
		{"Apr 3, 2025 2:00 PM", "timeZone=UTC&timeFormat=dmy", "2025-04-03T14:00:00"},
		{"2025-07-01 14:00 CET", berlin, "is not the one that Europe/Berlin has"},
		{"01.01.2025 00:00-01:00", berlin, "is not a date and time"},
		{"14:00", berlin, "is not a date and time"},
		{"45658", berlin, "set the option timeFormat to excel"},
		{"45658|45658.04167|45839,5|2025-01-01 12:00|12|45.658", berlin + "&timeFormat=excel",
			"2024-12-31T23:00:00 |2025-01-01T00:00:00 |2025-07-01T10:00:00 |T11:00:00|is not a date|is not a date"},
		{"45658.5", "timeFormat=excel", "specify the option timeZone"},
		{"1735689600500999|1735689600500", "timeFormat=unix-us", "2025-01-01T00:00:00.5 |in the unit of the option"},
		{"1735689600500999999|1735689600500999|1", "timeFormat=unix-ns", "2025-01-01T00:00:00.5 |in the unit of the option|in the unit of the option"},
		{"1735689600500999999", "timeFormat=unix-ms", "in the unit of the option"},
		{"2025-01-01 24:01", berlin, "is not a date and time"},
		{"2025-02-29", berlin, "does not exist"},
		{"00.00.0000", berlin, "does not exist"},
		{"31.12.9999", berlin, "not between 1970 and 4199"},
		{"1969-12-31T23:59:59Z", "", "not between 1970 and 4199"},
		{"1735689600", "", "specify the option timeFormat"},
		{"1735689600.5", "timeFormat=unix", "2025-01-01T00:00:00.5"},
		{"1735689600500", "timeFormat=unix-ms", "2025-01-01T00:00:00.5"},
		{"1735689600", "timeFormat=unix-ms", "in the unit of the option"},
		{"1735689600000", "timeFormat=unix", "in the unit of the option"},

		{"03/04/2025", "timeZone=UTC", "is ambiguous"},
		{"04/04/2025", "timeZone=UTC", "2025-04-04"},
		{"03/04/2025", "timeZone=UTC&timeFormat=mdy", "2025-03-04"},
		{"13/04/2025", "timeZone=UTC&timeFormat=mdy", "does not exist"},
		{"03/04/2025|13/04/2025", "timeZone=UTC", "2025-04-03|2025-04-13"},
		{"3/4/25|4/13/25", "timeZone=UTC", "2025-03-04|2025-04-13"},
		{"03/04/2025|13/04/2025|04/13/2025", "timeZone=UTC", "is ambiguous|2025-04-13|2025-04-13"},
		{"03.04.2025|04.13.2025", "timeZone=UTC", "is ambiguous|needs another value"},
		{"25-04-13|25/04/13|25.04.13", "timeZone=UTC", "is ambiguous|is ambiguous|is ambiguous"},
		{"25.04.13", "timeZone=UTC&timeFormat=dmy", "2013-04-25"},
		{"25.04.13", "timeZone=UTC&timeFormat=ymd", "2025-04-13"},

		{"30.03.2025 01:59|30.03.2025 02:30|30.03.2025 03:00", berlin, "T00:59|clocks skipped it|T01:00"},
		{"30.03.2025 02:30", "timeZone=%2B01:00", "T01:30"},
		{"26.10.2025 01:59|26.10.2025 02:00|26.10.2025 03:00", berlin, "25T23:59|occurs twice|T02:00"},
		{"26.10.2025 02:30|26.10.2025 03:00", berlin + "&repeatedHour=first", "T00:30|T02:00"},
		{"26.10.2025 01:30|26.10.2025 02:30", berlin + "&repeatedHour=second", "25T23:30|T01:30"},
		{"26.10.2025 02:00|26.10.2025 02:30|26.10.2025 02:00|26.10.2025 02:45|25.10.2026 02:00|25.10.2026 02:00", inOrder,
			"T00:00|T00:30|T01:00|T01:45|T00:00|T01:00"},
		{"26.10.2025 02:00|26.10.2025 02:00|25.10.2026 02:00", inOrder, "T00:00|T01:00|not show which"},
		{"26.10.2025 01:00|26.10.2025 02:00|26.10.2025 03:00", inOrder, "25T23:00|not show which|T02:00"},
		{"26.10.2025 02:00|26.10.2025 02:00|26.10.2025 02:00", inOrder, "not show which|not show which|not show which"},
		{"26.10.2025 03:00|26.10.2025 02:00|26.10.2025 02:00", inOrder, "T02:00|not show which|not show which"},
		{"26.10.2025 02:00|26.10.2025 02:00|26.10.2025 01:00", inOrder, "not show which|not show which|25T23:00"},
		{"26.10.2025 01:45|26.10.2025 02:00|26.10.2025 02:00|26.10.2025 02:15|26.10.2025 02:15|26.10.2025 03:00", inPairs, "25T23:45|T00:00|T01:00|T00:15|T01:15|T02:00"},
		{"26.10.2025 02:00|26.10.2025 02:00|26.10.2025 02:15", inPairs, "T00:00|T01:00|not show which"},
		{"26.10.2025 02:00|26.10.2025 02:00|26.10.2025 01:45", inPairs, "not show which|not show which|25T23:45"},
		{"26.10.2025 02:00|26.10.2025 02:00|26.10.2025 02:15|26.10.2025 02:15", inOrder, "in-pairs|in-pairs|in-pairs|in-pairs"},
		{"26.10.2025 02:00|26.10.2025 02:00", berlin + "&repeatedHour=first", "several rows have it|several rows have it"},
		{"26.10.2025 02:00|26.10.2025 02:30|26.10.2025 02:00", berlin + "&repeatedHour=second", "several rows have it|T01:30|several rows have it"},
		{"26.10.2025 02:30 CEST|26.10.2025 02:30 CET", berlin, "T00:30|T01:30"},
		{"2025-09-07", "timeZone=America/Santiago", "2025-09-07T04:00"},
	} {
		file := "meter;value;time\nm;1;" + strings.ReplaceAll(c.cells, "|", "\nm;1;")
		expect(t, file, "series=w.v&"+c.query, strings.Split(c.want, "|")...)
	}
}

func TestNumbers(t *testing.T) {
	const ambiguous = "specify the option decimalMark"
	for _, c := range []struct{ delimiter, cells, query, want string }{
		{";", "0|-0,5|+7|00012|,5|12,|5-|−3|1e3|1,5E-03", "", "=0[|=-0.5[|=7[|=12[|=0.5[|=12[|=-5[|=-3[|=1000[|=0.0015["},
		{";", "18446744073709551615|0,123|1234,567|1 234|1'234.5|1.234.567", "", "=18446744073709551615[|=0.123[|=1234.567[|=1234[|=1234.5[|=1234567["},
		{";", "-|NaN|1,2,3|1 23|12 %|0x10|1e999|1,23457E+11|-5-", "", "not a|not a|not a|not a|not a|not a|too large|has rounded|not a"},
		{";", "12,-|12.-|1.234,-|12,5-", "", "not a number|not a number|not a number|=-12.5["},
		{";", "1,234|1.234|1,000|7", "", ambiguous + "|" + ambiguous + "|" + ambiguous + "|=7["},
		{";", "1,234|1.234|12.5", "decimalMark=comma", "=1.234[|=1234[|not a number with a decimal comma"},
		{";", "1,234|1.234|12,5", "decimalMark=.", "=1234[|=1.234[|not a number with a decimal point"},
		{";", "1,234|1.234|12,5", "", "=1.234[|" + ambiguous + "|=12.5["},
		{";", "1,234|1.234|1.000,5", "", "=1.234[|=1234[|=1000.5["},
		{";", "1,234|12,5|12.5", "", ambiguous + "|=12.5[|=12.5["},
		{",", `1.234|"1,234"|12.5`, "", "=1.234[|" + ambiguous + "|=12.5["},
		{",", `1.234`, "", "=1.234["},
		{",", `"987,5 l"|1.004 l|"1.020,5 l"`, "unit=l", "=987.5[|=1004[|=1020.5["},
		{",", `"987,5 l"|1.004 l`, "unit=l", "=987.5[|" + ambiguous},
		{",", `"987,5 m3"|1.004`, "unit=l", "not a number|" + ambiguous},
		{",", `1.234|"12,5"`, "", ambiguous + "|=12.5["},
	} {
		start := strings.ReplaceAll("\nm;2025-01-01T00:00Z;", ";", c.delimiter)
		file := strings.ReplaceAll("meter;time;value", ";", c.delimiter) + start + strings.ReplaceAll(c.cells, "|", start)
		expect(t, file, "series=w.v&"+c.query, strings.Split(c.want, "|")...)
	}
}

func TestDescription(t *testing.T) {
	got := expect(t, "Report\nmeter;Datum;Stand [m3];Fluss;Ort\nm;03/04/2025;1,234;;A\nm;13/04/2025;1,5;;A\n",
		"timeZone=Europe/Berlin&series=Stand%3Dw.v&series=Fluss%3Dw.f", "=1.234[m3]", "=1.5[m3]")
	want := Description{
		Format: "CSV", Delimiter: "semicolon", HeaderRow: 2,
		Columns: []Column{
			{"meter", "device, by its endpoint name"}, {"Datum", "date"}, {"Stand [m3]", "values of w.v in m3"},
			{"Fluss", "values of w.f, without a unit"}, {"Ort", NotImported},
		},
		Notes: []string{
			"Times without an offset are in the zone Europe/Berlin.", "A date without a time stands for the beginning of that day.",
			"Dates have the order day, month, year, as row 4 shows.", "The decimal mark is the comma, as row 4 shows.",
			"Empty cells in the columns of values give no reading. The file has 2 of them.",
		},
		Examples: []Example{{3, "m", "2025-04-03T00:00:00+02:00", "w", "w.v", "1.234", "m3"}, {4, "m", "2025-04-13T00:00:00+02:00", "w", "w.v", "1.5", "m3"}},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

func TestOptions(t *testing.T) {
	for _, query := range []string{
		"timeZone=Mars", "decimalMark=x", "encoding=x", "series=volume", "series=a%3Dw.v&series=A%3Dw.f", "deviceBy=name",
		"deviceBy=external-id", "deviceBy=id&externalIdType=x", "device=a&deviceColumn=b", "unit=a&unit=b",
		"startOfInterval=15", "startOfInterval=1d", "startOfInterval=1h&midnight=end", "headerRow=0", "headerRow=2&header=no",
	} {
		q, _ := url.ParseQuery(query)
		_, err := ParseOptions(q)
		if !errors.Is(err, api.ErrBadRequest) || strings.Contains(RenameOptions(err.Error(), func(f Field) string { return f.Flag }), "the option") {
			t.Errorf("%s: %v", query, err)
		}
	}
	var all Options
	fields := reflect.TypeOf(all)
	for i, f := range Fields {
		if !f.IsList {
			*f.text(&all) = f.Name
		}
		if fields.Field(i).Tag.Get("json") != f.Name+",omitempty" || !f.IsList && reflect.ValueOf(all).Field(i).String() != f.Name {
			t.Errorf("%s is not the field %s", f.Name, fields.Field(i).Name)
		}
	}
	if len(Fields) != fields.NumField() || len(all.Query()) != len(Fields)-1 {
		t.Errorf("the options and their descriptions differ: %v", all.Query())
	}
}

func TestLimits(t *testing.T) {
	_, err := Open(t.Context(), strings.NewReader(""), MaxFileSize+1, Options{})
	if !errors.Is(err, api.ErrTooLarge) {
		t.Errorf("a large file: %v", err)
	}
	expect(t, "meter,time,value\n"+strings.Repeat("x", 9<<20), "series=w.v", "line 2 is longer than the limit")
	expect(t, "meter,time,value"+strings.Repeat(",x", maxColumns), "series=w.v&delimiter=comma", "more than the limit of 1024 columns")
	expect(t, "meter,time,value\n"+strings.Repeat("m", maxName+1)+",2025-01-01T00:00Z,1", "series=w.v", "longer than 1024 bytes")
}

func TestRowsWithLineBreaksCrossTheBlocksOfALargeFile(t *testing.T) {
	const rows = 20_000
	got, _, err := readAll("meter,time,value,remark\n"+strings.Repeat("m,2025-01-01T00:00Z,1,\"a\nb\"\n", rows), Options{Series: []string{"w.v"}})
	if err != nil || len(got) != rows {
		t.Fatalf("%d lines, %v", len(got), err)
	}
	for i, line := range got {
		if !strings.HasPrefix(line, fmt.Sprint(2+2*i, " endpoint:m ")) {
			t.Fatalf("reading %d is %s", i, line)
		}
	}
}

func FuzzRead(f *testing.F) {
	for _, c := range tables {
		f.Add(c.file, c.query)
	}
	f.Fuzz(func(t *testing.T, file, query string) {
		q, _ := url.ParseQuery(query)
		o, err := ParseOptions(q)
		if err != nil {
			return
		}
		r, err := Open(t.Context(), strings.NewReader(file), int64(len(file)), o)
		if err == nil {
			err = r.Read(func(one *Reading) error {
				if one.Row < 1 || one.Device.Name == "" || one.Series.Name == "" || one.Time < 0 || one.Time > series.MaxTime {
					t.Errorf("invalid reading %+v", one)
				}
				return nil
			}, func(Problem) error { return nil })
		}
		if err != nil && !api.IsClientError(err) {
			t.Errorf("%v is no refusal", err)
		}
	})
}

func BenchmarkRead(b *testing.B) {
	const rows = 200_000
	for _, c := range []struct{ name, header, row, timeLayout, query string }{
		{"export", "time,source,device_name,fragment.series,value,unit,endpoint,type", "%[1]s,47114711%[2]d,Meter %[2]d,water.volume,%[3]d.125,m3,meter-%[2]d,water\n",
			"2006-01-02T15:04:05.000Z", ""},
		{"German", "Zeit;meter;Wert;Einheit", "%s;\"meter-%d\";%d,125;m³\n", "02.01.2006 15:04", "series=water.volume&timeZone=Europe/Berlin"},
	} {
		file := bytes.NewBufferString(c.header + "\n")
		for i := range rows {
			fmt.Fprintf(file, c.row, time.Date(2025, 1, 1, i%1000, 0, 0, 0, time.UTC).Format(c.timeLayout), i/1000, i%2000)
		}
		o := optionsOf(b, c.query)
		b.Run(c.name, func(b *testing.B) {
			for b.Loop() {
				r, err := Open(b.Context(), bytes.NewReader(file.Bytes()), int64(file.Len()), o)
				if err == nil {
					err = r.Read(func(*Reading) error { return nil }, func(p Problem) error { return errors.New(p.String()) })
				}
				if err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(rows*b.N)/b.Elapsed().Seconds(), "rows/s")
		})
	}
}
