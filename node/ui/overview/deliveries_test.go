package overview

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"dormouse/node/api/access"
	"dormouse/node/ui/web"
)

func TestOverviewNamesFailingSubscriptions(t *testing.T) {
	api := func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"subscriptions":[{"name":"erp","status":{"state":"failing"}},{"name":"lake","status":{"state":"active"}}]}`)
	}
	site := &web.Site{Options: web.Options{Now: time.Now, API: http.HandlerFunc(api)}}
	v := site.NewVisit(httptest.NewRequest(http.MethodGet, web.Root, nil), &access.Principal{Tenant: "acme", Permissions: access.AllPermissions})
	var p overviewPage
	err := p.readSubscriptions(v)
	if err != nil || len(p.Problems) != 1 || p.Problems[0].Text != "Delivery fails for erp." || p.failingDeliveries != "1 subscription is failing" {
		t.Errorf("the overview has %+v and %q (%v)", p.Problems, p.failingDeliveries, err)
	}
}
