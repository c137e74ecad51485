package audit

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"dormouse/node/api/access"
	"dormouse/node/ui/web"
)

// visitLog returns a visit to a log of 1000 entries, of which every tenth is about a node.
func visitLog(t *testing.T, query string) *web.Visit {
	api := func(w http.ResponseWriter, r *http.Request) {
		q := r.URL.Query()
		if !strings.HasPrefix(r.URL.Path, "/audit/") {
			http.NotFound(w, r)
			return
		}
		if !strings.HasPrefix(q.Get("dateFrom"), "2027-03-01T00:00:00") || !strings.HasPrefix(q.Get("dateTo"), "2027-03-03T00:00:00") {
			t.Errorf("the request has the wrong range: %s", r.URL)
		}
		first := web.AtoiOrZero(q.Get("cursor"))
		end := min(first+web.AtoiOrZero(q.Get("pageSize")), 1000)
		var entries []string
		for i := first; i < end; i++ {
			activity := "scrub.started"
			if i%10 == 0 {
				activity = "node.kept"
			}
			entries = append(entries, fmt.Sprintf(`{"id":"%d","activity":%q}`, i, activity))
		}
		next := ""
		if end < 1000 {
			next = fmt.Sprintf(`,"next":"http://in-process/audit/auditRecords?cursor=%d"`, end)
		}
		fmt.Fprintf(w, `{"auditRecords":[%s]%s}`, strings.Join(entries, ","), next)
	}
	site := &web.Site{Options: web.Options{Now: time.Now, API: http.HandlerFunc(api)}}
	r := httptest.NewRequest(http.MethodGet, "/ui/people/audit?from=2027-03-01&until=2027-03-02&"+query, nil)
	return site.NewVisit(r, &access.Principal{Tenant: "acme", Permissions: access.AllPermissions})
}

func TestSearchContinuesAfterItsLastMatch(t *testing.T) {
	v := visitLog(t, "q=cancelled+draining")
	selected, err := newSelection(v, nil)
	if err != nil {
		t.Fatal(err)
	}
	found, next, err := selected.read(v, "", 50)
	if err != nil || len(found) != 50 || found[49].ID != "490" || next != "491" {
		t.Errorf("the first page has %d entries and the cursor %q (%v)", len(found), next, err)
	}
}

func TestDownloadHasTheRowsOfAllPages(t *testing.T) {
	for query, want := range map[string]int{"": 1000, "q=draining": 100, "q=nothing": 0} {
		file := httptest.NewRecorder()
		err := sendAudit(nil)(visitLog(t, query), file)
		if rows := strings.Count(file.Body.String(), "\n") - 1; err != nil || rows != want {
			t.Errorf("%q gives %d rows, want %d (%v)", query, rows, want, err)
		}
	}
}
