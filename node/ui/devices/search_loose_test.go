package devices

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/webtest"
)

func TestDeviceInServiceComesBeforeItsPredecessors(t *testing.T) {
	at := time.Unix(1, 0)
	devices := []api.FoundDevice{
		{ID: "1", Name: "a", ReplacedAt: at}, {ID: "2", Name: "b", ReplacedAt: at}, {ID: "3", Name: "b", ReplacedAt: at}, {ID: "4", Name: "b"},
	}
	preferInService(devices)
	if got := devices[0].ID + devices[1].ID + devices[2].ID + devices[3].ID; got != "1423" {
		t.Errorf("the order is %s, want 1423", got)
	}
}

func TestEnterOpensTheListOnlyInASmallFleet(t *testing.T) {
	for size, want := range map[int]string{maxDevicesToList: "/ui/devices?q=quay", maxDevicesToList + 1: ""} {
		site := webtest.NewSite(web.Options{API: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Query().Get("q") == "*" {
				fmt.Fprintf(w, `{"count":{"total":%d}}`, size)
				return
			}
			fmt.Fprint(w, `{"count":{"total":2},"devices":[{"id":"1","name":"Quay 1"},{"id":"2","name":"Quay 2"}]}`)
		})})
		v := &web.Visit{Request: httptest.NewRequest("GET", "/ui/find", nil), Site: site, User: &access.Principal{}}
		if view, err := showMatches(v, "quay"); err != nil || view.Redirect != want {
			t.Errorf("among %d devices, Enter leads to %q (%v), want %q", size, view.Redirect, err, want)
		}
	}
}
