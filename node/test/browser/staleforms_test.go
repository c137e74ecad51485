package browser

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/service/dataout/mail"
)

var (
	inputField    = regexp.MustCompile(`<input [^>]*name="([^"]+)" value="([^"]*)"`)
	selectField   = regexp.MustCompile(`<select [^>]*name="([^"]+)"(.*?)</select>`)
	optionOfField = regexp.MustCompile(`<option value="([^"]*)"( selected)?`)
)

// openTrackedForm returns the fields of a page's form as a browser would post them if nothing were edited.
func (r *plainReader) openTrackedForm(t *testing.T, page, do string) url.Values {
	t.Helper()
	_, rest, found := strings.Cut(r.text(t, page), `data-edit="`+do)
	if !found {
		t.Fatalf("%s has no form that edits with the action %s", page, do)
	}
	rest, _, _ = strings.Cut(rest, "</form>")
	form := url.Values{}
	for _, m := range inputField.FindAllStringSubmatch(rest, -1) {
		form.Set(m[1], html.UnescapeString(m[2]))
	}
	for _, m := range selectField.FindAllStringSubmatch(rest, -1) {
		options := optionOfField.FindAllStringSubmatch(m[2], -1)
		selected := slices.IndexFunc(options, func(option []string) bool { return option[2] != "" })
		form.Set(m[1], options[max(selected, 0)][1])
	}
	return form
}

func TestSavingAReportKeepsAChangeMadeMeanwhile(t *testing.T) {
	t.Parallel()
	n := start(t, mayDefineReports)
	const page, query = "/ui/reports/monthly", "series=W.use&unit=l&kind=total"
	n.store(t, http.MethodPost, mail.ReportsPath, fields{
		"name": "monthly", "type": "consumption", "query": query, "to": []string{"old@example.com"}, "paused": true,
	})
	r := reader(t, n)
	form := r.openTrackedForm(t, page, "save")
	n.store(t, http.MethodPut, mail.ReportsPath+"/monthly", fields{"query": "q=meter&" + query, "to": []string{"new@example.com"}})
	r.submit(t, page, form, http.StatusOK, "The report monthly has been changed.", "format", "csv")
	var stored mail.Report
	n.readJSON(t, mail.ReportsPath+"/monthly", &stored)
	if stored.Query != "q=meter&series=W.use&unit=l&kind=total" || stored.Format != "csv" ||
		!slices.Equal(stored.To, []string{"new@example.com"}) {
		t.Errorf("the form has stored %+v", stored)
	}

	form = r.openTrackedForm(t, page, "save")
	n.store(t, http.MethodPut, mail.ReportsPath+"/monthly", fields{"query": query + "&rollover=1000"})
	r.submit(t, page, form, http.StatusOK, "The report monthly has been changed.", "unit", "m3")
	n.readJSON(t, mail.ReportsPath+"/monthly", &stored)
	if strings.Contains(stored.Query, "q=") || !strings.Contains(stored.Query, "unit=m3") || !strings.Contains(stored.Query, "rollover=1000") {
		t.Errorf("changes of different fields were merged into %q", stored.Query)
	}

	form = r.openTrackedForm(t, page, "save")
	n.store(t, http.MethodPut, mail.ReportsPath+"/monthly", fields{"to": []string{"third@example.com"}})
	r.submit(t, page, form, http.StatusConflict, "changed this to “third@example.com”", "to", "mine@example.com")

	form = r.openTrackedForm(t, page, "save")
	n.store(t, http.MethodPut, mail.ReportsPath+"/monthly", fields{"type": "alarms", "query": "severity=MAJOR"})
	r.submit(t, page, form, http.StatusConflict, "removed or replaced")
	if n.readJSON(t, mail.ReportsPath+"/monthly", &stored); stored.Query != "severity=MAJOR" {
		t.Errorf("the form for another type has stored %+v", stored)
	}
}

func TestSavingAttributesKeepsAChangeMadeMeanwhile(t *testing.T) {
	t.Parallel()
	n := start(t)
	n.store(t, http.MethodPost, platform.RegistrationsPath, fields{"endpointId": "meter", "securityMode": "NO_SEC"})
	id := allDeviceIDs(t, n, 1)[0]
	object, page := platform.ObjectsPath+"/"+id, "/ui/devices/"+id+"/attributes"
	n.store(t, http.MethodPut, object, fields{"dormouse_Attributes": fields{"address": "Road 1", "customer": "004711"}})
	r := reader(t, n)
	form, position := r.openTrackedForm(t, page, "attributes"), r.openTrackedForm(t, page, "position")
	n.store(t, http.MethodPut, object, fields{
		"dormouse_Attributes": fields{"address": "Road 1", "customer": "009999", "floor": "third"},
		"c8y_Position":        fields{"lat": 53.5, "lng": 9.9},
	})
	r.submit(t, page, form, http.StatusUnprocessableEntity, `name="attr-floor" value="third"`, "newName", "#")
	r.submit(t, page, form, http.StatusOK, "The attributes have been changed.", "newName", "", "attr-address", "Road 1a")
	r.submit(t, page, position, http.StatusOK, "The position has been changed.")
	stored := n.expect(t, http.StatusOK, http.MethodGet, object, "")
	if !strings.Contains(stored, `"Road 1a","customer":"009999","floor":"third"`) || !strings.Contains(stored, "53.5") {
		t.Errorf("the form has stored %s", stored)
	}

	r.submit(t, page, form, http.StatusConflict, "changed this to “009999”", "attr-customer", "000001")
	position = r.openTrackedForm(t, page, "position")
	n.store(t, http.MethodPut, object, fields{"c8y_Position": fields{"lat": 53.5, "lng": 10.1}})
	again := r.submit(t, page, position, http.StatusConflict, "changed “Longitude” to “10.1”", "latitude", "53.6")
	if !strings.Contains(again, `value="53.6"`) {
		t.Errorf("after a conflict, the form has lost the input: %s", again)
	}
	r.submit(t, page, position, http.StatusOK, "The position has been changed.", "longitude", "10.1")
}
