package app_test

import (
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"testing"

	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

func TestLinkOfAReportLeadsThroughTheSignInPage(t *testing.T) {
	t.Parallel()
	base := "http://" + start(t, settings(t.TempDir()), app.Options{}).HTTP().String()
	for _, link := range []string{
		"/alarm/alarms?format=csv&severity=MAJOR",
		"/service/lwm2m-agent/consumption/export?dateFrom=2020-01&dateTo=2020-02&format=csv&kind=total&series=W.use&unit=l",
	} {
		browser := http.Client{Jar: must[*cookiejar.Jar](t)(cookiejar.New(nil))}
		open := func(accept string) *http.Response {
			r := must[*http.Request](t)(http.NewRequest(http.MethodGet, base+link, nil))
			r.Header.Set("Accept", accept)
			response := must[*http.Response](t)(browser.Do(r))
			check(t, response.Body.Close())
			return response
		}
		if r := open("*/*"); r.StatusCode != http.StatusUnauthorized {
			t.Errorf("a program gets %s", r.Status)
		}
		form := open("text/html,*/*;q=0.8").Request.URL
		if form.Path != "/ui/signin" {
			t.Fatalf("a browser arrives at %s", form)
		}
		page := must[*http.Response](t)(browser.PostForm(form.String(), url.Values{"name": {"admin"}, "password": {apptest.AdminPassword}}))
		text := string(must[[]byte](t)(io.ReadAll(page.Body)))
		check(t, page.Body.Close())
		if page.Header.Get("Refresh") != "0; url="+link || !strings.Contains(text, `href="`+strings.ReplaceAll(link, "&", "&amp;")) {
			t.Errorf("after signing in: %s with %v", page.Status, page.Header)
		}
		if r := open("text/html,*/*;q=0.8"); !strings.HasPrefix(r.Header.Get("Content-Disposition"), "attachment") {
			t.Errorf("with a session: %s with %v", r.Status, r.Header)
		}
	}
}
