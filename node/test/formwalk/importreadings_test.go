package formwalk

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app/apptest"
)

// importPage is the page that imports readings, in a browser without scripts.
type importPage struct {
	page
	t *testing.T
	b *browser
}

// press submits the form with the button that has the given query. The file may be empty.
func (p importPage) press(query, file string, input url.Values) importPage {
	p.t.Helper()
	f := p.mustHave(p.t, "").with(input)
	f.action += query
	if file != "" {
		f.files = map[string]string{"file": file}
	}
	p.page = p.b.submit(p.t, f)
	return p
}

// fieldOf returns the name of the field that has a label.
func (p importPage) fieldOf(label string) string {
	before, _, _ := strings.Cut(p.body, `">`+label+"</label>")
	return before[strings.LastIndexByte(before, '"')+1:]
}

func TestImportingReadingsWithoutScripts(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newWorld(t, start(t))
	w.call(t, `POST {agent}/deviceRegistration {"endpointId":"wz-1","securityMode":"NO_SEC"}`)
	open := func() importPage { return importPage{w.user.open(t, "/ui/data/import"), t, w.user} }
	day := time.Now().AddDate(0, 0, -3).Format("02.01.2006")

	// Each row names its series. The second name, which needs an encoding, first occurs far below the sample.
	file := "Zaehler;Zeitpunkt;Messgroesse;Wert\r\n"
	for minute := range 300 {
		file += "wz-1;" + day + time.Date(0, 1, 1, 8, minute, 0, 0, time.UTC).Format(" 15:04") + ";Volumen;1.204\r\n"
	}
	file += "wz-1;" + day + " 12:00;W\xe4rme;8,5\r\n"
	p := open().press("?preview", file, nil)
	p.expect(t, http.StatusOK, "Wärme – Western European", "In which time zone", "Row 2 gets the value 1204.", "Row 2 gets the value 1.204, which is between 1 and 2.")
	p = p.press("?preview", "", url.Values{"meaning-3": {"series"}, "encoding": {"windows-1252"}, "timeZone": {"Asia/Tokyo"}, "decimalMark": {"comma"}})
	p.expect(t, http.StatusOK, "Which series does each name stand for?")
	chooseSeries := func(name, series string) url.Values {
		key := strings.TrimPrefix(p.fieldOf(name), "meaning-")
		return url.Values{"meaning-" + key: {"new"}, "series-" + key: {series}}
	}
	p = p.press("?check", "", chooseSeries("Volumen", "water.volume"))
	p.expect(t, http.StatusUnprocessableEntity, "Choose the file again.", "08:00, which is 23:00 in UTC")
	p = p.press("?check", file, nil)
	p.expect(t, http.StatusOK, "300 readings of 1 device would be imported. 1 row or value would be left out")
	p = p.press("?preview", "", chooseSeries("Wärme", "heat.energy"))
	p = p.press("", file, nil)
	p.expect(t, http.StatusOK, "301 readings of 1 device were imported.", "Chart of water.volume", "Chart of heat.energy")

	// dormouse's own exports need no settings.
	for _, address := range []string{"/export?format=csv", "?format=xlsx", "/export?format=parquet"} {
		export := string(w.expect(t, http.StatusOK, http.MethodGet, "/measurement/measurements"+address+"&type=heat&dateFrom=2020-01-01", "").Body)
		p = open().press("?preview", export, nil)
		p.expect(t, http.StatusOK, "The file is an export of dormouse", `<td class="r">8.5 </td>`)
		p.press("", export, nil).expect(t, http.StatusOK, "1 reading was already stored.")
	}
}

func TestImportedReadingsContinueTheChosenSeries(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newWorld(t, start(t))
	w.call(t, `POST {agent}/deviceRegistration {"endpointId":"wz-1","securityMode":"NO_SEC"}`)
	w.call(t, `POST {agent}/deviceRegistration {"endpointId":"wz-2","securityMode":"NO_SEC"}`)
	open := func() importPage { return importPage{w.user.open(t, "/ui/data/import"), t, w.user} }
	at := func(hours int) string {
		return time.Now().Add(time.Duration(-hours) * time.Hour).UTC().Format(time.RFC3339)
	}
	stored := "endpoint,time,series,value,unit,type\nwz-1," + at(1) + ",Water.total,9,m3,water\nwz-1," + at(1) + ",Cell.level,80,%,battery\n"
	open().press("?preview", stored, nil).press("", stored, nil).expect(t, http.StatusOK, "2 readings of 1 device were imported.")

	// The device wz-2 has no readings yet. The first file has a column for each series, and the second names them in its rows.
	wide := "endpoint;time;Stand [m³];Batterie [%]\nwz-2;" + at(2) + ";8;81\n"
	chosen := url.Values{"meaning-3": {"series:Water.total"}, "meaning-4": {"series:Cell.level"}}
	open().press("?preview", wide, nil).press("", wide, chosen).expect(t, http.StatusOK, "2 readings of 1 device were imported.")
	long := "endpoint;time;series;value;unit\nwz-1;" + at(3) + ";Water.total;7;m³\n"
	open().press("?preview", long, nil).press("", long, nil).expect(t, http.StatusOK, "1 reading of 1 device was imported.")
	for measurementType, want := range map[string]struct {
		unit  string
		count int
	}{"water": {",m3,", 3}, "battery": {",%,", 2}} {
		export := w.expect(t, http.StatusOK, http.MethodGet, "/measurement/measurements/export?format=csv&dateFrom=2020-01-01&type="+measurementType, "").Body
		if strings.Count(string(export), want.unit) != want.count {
			t.Errorf("the type %s has these readings, want %d with %s:\n%s", measurementType, want.count, want.unit, export)
		}
	}

	// The answers about the repeated hour show the ambiguous rows.
	autumn := "endpoint;time;Water.total [m3]\nwz-1;2025-08-31 12:00;1\nwz-1;2025-10-26 02:00;2\nwz-1;2025-10-26 02:00;3\n"
	p := open().press("?preview", autumn, nil).press("?preview", "", url.Values{"timeZone": {"Europe/Berlin"}})
	p.expect(t, http.StatusOK, "Row 3 (26 Oct, 02:00) is 00:00 in UTC. Row 4 (26 Oct, 02:00) is 01:00 in UTC.", "the answers give the same times")
	p.press("?preview", "", url.Values{"deviceBy": {"external-id"}}).expect(t, http.StatusOK, `<datalist id="for-externalIdType"><option`)

	future := "endpoint;time;Water.total [m3]\nwz-1;2099-03-04T12:00:00Z;1\n"
	open().press("?preview", future, nil).expect(t, http.StatusOK, "lies more than a day in the future")
}

func TestTheImportPageExplainsProblemsInItsOwnTerms(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newWorld(t, start(t))
	w.call(t, `POST {agent}/deviceRegistration {"endpointId":"wz-1","securityMode":"NO_SEC"}`)
	open := func() importPage { return importPage{w.user.open(t, "/ui/data/import"), t, w.user} }
	day := time.Now().AddDate(0, 0, -3).Format(time.DateOnly)

	file := "endpoint;date;note;water.volume\nwz-1;" + day + ";14:00;1\n"
	meanings := url.Values{"meaning-3": {""}, "meaning-4": {"new"}, "series-4": {"water.volume"}, "timeZone": {"UTC"}}
	p := open().press("?preview", file, nil).press("?preview", "", meanings)
	p.expect(t, http.StatusOK, "otherwise give the dates the meaning “Date, in a file without times of day”")
	p.press("?check", file, url.Values{"meaning-2": {"only-date"}}).expect(t, http.StatusOK, "1 reading of 1 device would be imported.")

	w.call(t, `second = POST {agent}/deviceRegistration {"endpointId":"wz-2","securityMode":"NO_SEC"}`)
	w.call(t, `PUT /inventory/managedObjects/{second} {"name":"Pump","c8y_Hardware":{"serialNumber":"SN 4711"},"dormouse_Attributes":{"customer":"0047"}}`)
	must(t, apptest.Eventually(func() error { // the search finds a changed device with a delay
		reply, err := w.Do(http.MethodGet, platform.DevicesPath+"?q="+url.QueryEscape(`serial:"SN 4711" attr:0047 name:Pump`), "")
		if err == nil && !strings.Contains(string(reply.Body), "wz-2") {
			err = fmt.Errorf("the search gives %s", reply.Body)
		}
		return err
	}))
	for name, want := range map[string]string{
		"SN 4711": "“SN 4711” is the serial number of the device with the endpoint name “wz-2”",
		"0047":    "“0047” is the attribute “customer” of the device with the endpoint name “wz-2”",
		"Pump":    "“Pump” is the display name of the device with the endpoint name “wz-2”",
		"nobody":  "The device is unknown",
	} {
		file := "endpoint;time;water.volume\n" + name + ";" + day + "T12:00:00Z;1\n"
		open().press("?preview", file, nil).press("?check", file, nil).expect(t, http.StatusOK, want)
	}
}
