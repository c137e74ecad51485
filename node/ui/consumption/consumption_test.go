package consumption

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"dormouse/internal/domain/metering"
	"dormouse/node/api/access"
	"dormouse/node/service/consumption"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/webtest"
	"dormouse/node/ui/web/words"
)

var clock = words.Clock{Now: time.Date(2026, 11, 15, 12, 0, 0, 0, time.UTC)}

func settingsOf(query string) (settings, error) {
	q, _ := url.ParseQuery(query)
	return parseSettings(q, clock)
}

func TestSettingsBecomeAnAPIQuery(t *testing.T) {
	proposals := consumption.Proposals{Series: []consumption.Proposal{
		{Series: "W.use", Unit: "l", Kind: metering.Interval, Interval: "30m"},
		{Series: "W.total", Unit: "m3", Kind: metering.Total, Interval: "1d"},
	}}
	const lastDays, use = "dateFrom=2026-10-16&dateTo=2026-11-15&", "interval=30m&kind=interval&"
	for query, want := range map[string]string{
		"": lastDays + use + "period=day&series=W.use&timeZone=UTC&unit=l",
		// The user has chosen another series in the form.
		"described=W.use&series=W.total&unit=l&kind=interval&interval=30m": lastDays + "kind=total&period=day&series=W.total&timeZone=UTC&unit=m3",
		"described=W.use&series=W.use&kind=total&interval=30m&rollover=99": lastDays + "kind=total&period=day&rollover=99&series=W.use&timeZone=UTC&unit=l",
		"q=groupid:7&by=group":                       "by=group&" + lastDays + use + "parent=7&period=day&q=groupid:7&series=W.use&timeZone=UTC&unit=l",
		"from=2026-09-20&to=2026-10-01&period=month": "dateFrom=2026-09-01&dateTo=2026-11-01&" + use + "period=month&series=W.use&timeZone=UTC&unit=l",
		"from=2026-09-20&to=2026-10-01&period=month&series=W.total&withReadings=true": "dateFrom=2026-09-20&dateTo=2026-10-02&" +
			"kind=total&period=day&series=W.total&timeZone=UTC&unit=m3&withReadings=true",
		"dateFrom=2026-09-30T22:00:00Z&dateTo=2026-11&timeZone=Europe/Berlin": "dateFrom=2026-10-01&dateTo=2026-11-01&" + use +
			"period=day&series=W.use&timeZone=Europe/Berlin&unit=l",
	} {
		s, err := settingsOf(query)
		s.complete(&proposals)
		if got, _ := url.QueryUnescape(s.apiQuery().Encode()); err != nil || got != want {
			t.Errorf("%s:\ngot  %s, %v\nwant %s", query, got, err, want)
		}
	}
	for _, query := range []string{"from=yesterday", "from=2026-10-02&to=2026-10-01", "timeZone=Mars"} {
		if _, err := settingsOf(query); err == nil {
			t.Errorf("%s is accepted", query)
		}
	}
}

func TestLinkToAGroupKeepsTheOtherTerms(t *testing.T) {
	for filter, want := range map[string]string{
		"": "groupid:8", "groupid:7 type:meter": "groupid:8 type:meter", "-groupid:7": "groupid:8 -groupid:7",
	} {
		if got := (settings{Filter: filter}).inGroup("8").Filter; got != want {
			t.Errorf("%q: %q, want %q", filter, got, want)
		}
	}
}

// One device never has a value, which must not mark every bar as incomplete.
func TestBars(t *testing.T) {
	var totals []consumption.Total
	if err := json.Unmarshal([]byte(`[{"period":"2026-10-01","value":40000,"missing":1}, {"period":"2026-10-02","value":null,"missing":3},
		{"period":"2026-10-03","value":0,"missing":2}, {"period":"2026-10-04","value":20000,"missing":1,"incomplete":1}]`), &totals); err != nil {
		t.Fatal(err)
	}
	s, _ := settingsOf("unit=m3")
	b := newBars(s, totals)
	want := "m³[40k 20k 0] [{6.50 0.00 12.00 100.00 12.50 false 40k 1 Oct 2026: 40\u202f000\u00a0m³} " +
		"{56.50 99.20 12.00 0.80 62.50 true 0 3 Oct 2026: 0\u00a0m³} {81.50 50.00 12.00 50.00 87.50 true 20k 4 Oct 2026: 20\u202f000\u00a0m³}] " +
		"[{12.50 1 Oct false} {37.50 2 Oct false} {62.50 3 Oct false} {87.50 4 Oct false}]"
	if got := fmt.Sprint(b.Unit, b.ValueLabels, b.Bars, b.Ticks); got != want {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestBarLabelsAreShort(t *testing.T) {
	for value, want := range map[float64]string{0: "0", 0.12345: "0.123", 12.345: "12.3", 1234.5: "1235", 12345: "12.3k", -123456: "−123k", 1234567: "1.23M"} {
		if got := barLabel(value); got != want {
			t.Errorf("barLabel(%v) = %q, want %q", value, got, want)
		}
	}
}

// visit returns a visit whose API is the given handler.
func visit(address string, handler http.HandlerFunc) *web.Visit {
	site := webtest.NewSite(web.Options{API: handler})
	return &web.Visit{Request: httptest.NewRequest("GET", address, nil), Site: site, Clock: clock, User: &access.Principal{}}
}

func TestPageListsTheHighestConsumptionFirst(t *testing.T) {
	v := visit(pagePath, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == consumption.SeriesPath {
			fmt.Fprint(w, `{"devices":3,"series":[{"series":"Water.use","unit":"l","kind":"total"}]}`)
			return
		}
		fmt.Fprint(w, `{"totals":[{"period":"2026-10-16","value":12,"unallocated":30,"devices":3,"complete":1}],
			"range":{"value":12,"unallocated":30,"devices":3,"complete":1},"rows":[
			{"id":"1","name":"a","value":null,"flags":["missing"]}, {"id":"2","name":"<b>","value":2},
			{"id":"3","name":"c","value":10,"unallocated":30,"flags":["gap"]}]}`)
	})
	view, err := showConsumption(v)
	var html strings.Builder
	if err != nil || v.FormError != nil {
		t.Fatal(err, v.FormError)
	}
	if err := webtest.RenderPage(&html, view.Template, view.Data); err != nil {
		t.Fatal(err)
	}
	rest := strings.ReplaceAll(html.String(), "\u00a0", " ")
	for _, part := range []string{
		"Water use of 3 devices", "12 l from 16 Oct 2026 to 14 Nov 2026 (UTC). Some values are incomplete or missing. A further 30 l",
		"Running totals, in l, as the stored data suggests", ">c<", "30 l unallocated", ">gap<", "&lt;b&gt;", ">a<", "no value",
	} {
		var found bool
		if _, rest, found = strings.Cut(rest, part); !found {
			t.Fatalf("the page lacks %q, or has it too early:\n%s", part, &html)
		}
	}
}

func TestPageAsksForADoubtfulKind(t *testing.T) {
	v := visit(pagePath, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != consumption.SeriesPath {
			t.Errorf("asked for %s", r.URL)
		}
		fmt.Fprint(w, `{"devices":3,"series":[{"series":"W.use","unit":"l","doubt":"The devices disagree.","interval":"1h"}]}`)
	})
	view, err := showConsumption(v)
	if err != nil || v.FormError != nil {
		t.Fatal(err, v.FormError)
	}
	var html strings.Builder
	if err := webtest.RenderPage(&html, view.Template, view.Data); err != nil {
		t.Fatal(err)
	}
	for _, part := range []string{"The devices disagree. Choose", `<details class="fold" open>`, `name="kind"><option value="">`} {
		if !strings.Contains(html.String(), part) {
			t.Errorf("the page lacks %q:\n%s", part, &html)
		}
	}
}

func TestDownloadShowsARejectionAndPassesOnAnAbort(t *testing.T) {
	rejected := httptest.NewRecorder()
	err := sendExport(consumption.CSV)(visit(pagePath+".csv", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"error":"lwm2m/Too Many Requests","message":"Another export is running."}`, http.StatusTooManyRequests)
	}), rejected)
	if fault := web.AsError(err); fault.Status != 429 || fault.Message != "Another export is running." || rejected.Body.Len() > 0 {
		t.Errorf("%v, and the browser got %q", err, rejected.Body)
	}

	browser := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_ = sendExport(consumption.CSV)(visit(pagePath+".csv", func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "text/csv")
			fmt.Fprint(w, "id,name\r\n")
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		}), w)
	}))
	defer browser.Close()
	response, err := http.Get(browser.URL)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if body, err := io.ReadAll(response.Body); err == nil || string(body) != "id,name\r\n" || response.Header.Get("Content-Type") != "text/csv" {
		t.Errorf("the browser got %q, %v, %v", body, err, response.Header)
	}
}
