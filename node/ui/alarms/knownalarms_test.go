package alarms

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/groups"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/webtest"
)

// During a burst, the API returns alarms that are newer than the page. The list shows no rows for them.
func TestAlarmThatIsNewerThanTheListIsNotKnown(t *testing.T) {
	loaded := time.Now()
	known := newKnownAlarms(loaded, []fleetview.Alarm{
		{ID: "newer", Severity: "CRITICAL", Status: "ACTIVE", CreationTime: loaded.Add(time.Millisecond)},
		{ID: "shown", Severity: "MINOR", Status: "ACTIVE", CreationTime: loaded},
	}, true)
	if rows := known.Fields().Get("rows"); rows != "shown.MINOR.ACTIVE" {
		t.Error(rows)
	}
}

func TestAlarmThatIsRepeatedDuringTheActionIsCountedOnce(t *testing.T) {
	open := 60
	site := webtest.NewSite(web.Options{API: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.Method + " " + r.URL.Path {
		case "GET " + platform.AlarmsPath + "/count":
			fmt.Fprint(w, open)
		case "PUT " + platform.AlarmsPath: // skips the alarm 1, which has just been repeated
			open = 1
		case "GET " + alarmPath("1"):
			fmt.Fprint(w, `{"id":"1","severity":"MINOR","status":"ACTIVE"}`)
		case "PUT " + alarmPath("1"):
			open = 0
		}
	})})
	v := &web.Visit{Site: site, Request: httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/ui/alarms", nil)}
	changed, remaining, err := knownAlarms{rows: []string{"1.MINOR.ACTIVE"}}.change(v, url.Values{}, "CLEARED")
	if changed != 60 || remaining != 0 || err != nil {
		t.Errorf("%d alarms were changed, %d remain, and the error is %v", changed, remaining, err)
	}
}

func TestMembersAreReadBeforeTheAlarms(t *testing.T) {
	var paths []string
	site := webtest.NewSite(web.Options{API: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		paths = append(paths, r.URL.Path)
		w.WriteHeader(http.StatusServiceUnavailable)
	})})
	v := &web.Visit{Site: site, Request: httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/ui/alarms?group=7", nil)}
	v.User = &access.Principal{Permissions: access.DataRead | access.DataWrite}
	_, err := showFleetAlarms(v)
	if err == nil || !slices.Equal(paths, []string{groups.TablePath, api.AlarmGroupsPath}) {
		t.Errorf("the page requested %v, and the error is %v", paths, err)
	}
}

func TestDeviceThatJoinsDuringTheActionCausesAWarning(t *testing.T) {
	members := 10
	alarms := 120
	api := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case groups.TablePath:
			fmt.Fprintf(w, `{"membersDigest":"%d"}`, members)
		case platform.AlarmsPath + "/count":
			fmt.Fprint(w, alarms)
		case platform.AlarmsPath: // the change of all alarms
			members++
			alarms = 0
		}
	})
	site := webtest.NewSite(web.Options{API: api})
	visit := func(query string) *web.Visit {
		return &web.Visit{Site: site, Request: httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/ui/alarms?"+query, nil)}
	}
	atLoad, err := readMembersDigest(visit(""), "7")
	if err != nil {
		t.Fatal(err)
	}
	v := visit("group=7&members=" + atLoad)
	_, err = setStatusOfMatchingAlarms("CLEARED")(v)
	if err != nil || len(v.Warnings) != 1 || !strings.Contains(v.Warnings[0], "may have been cleared too") {
		t.Errorf("the error is %v, and the warnings are %q", err, v.Warnings)
	}
}
