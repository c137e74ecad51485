package formwalk

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"dormouse/internal/testkit/suite"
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
