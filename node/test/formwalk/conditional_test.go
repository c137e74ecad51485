package formwalk

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"dormouse/internal/testkit/suite"
	"dormouse/node/admin"
)

// editableResources holds, for each resource with an entity tag, a request that creates it and one that changes it.
var editableResources = []struct{ create, path, change string }{
	{`POST /user/management/users {"userName":"ann","password":"a word that nobody guesses"}`, "/user/management/users/ann", `{"firstName":"Ann"}`},
	{"", "/user/currentUser", `{"firstName":"Root"}`},
	{"", "{agent}/preferences", `{"theme":"dark"}`},
	{"", "/user/management/loginPolicy", `{"minPasswordLength":14}`},
	{`POST /tenant/tenants {"id":"acme","company":"Acme"}`, "/tenant/tenants/acme", `{"customProperties":{"quotas":{"devices":5}}}`},
	{`POST /tenant/options {"category":"ui","key":"theme","value":"dark"}`, "/tenant/options/ui/theme", `{"value":"light"}`},
	{"", "{agent}/deviceDefaults", `{"lwm2mRequestTimeout":30000}`},
	{`PUT {agent}/waking {"url":"{receiver}"}`, "{agent}/waking", `{"perDay":7}`},
	{`new = POST /retention/retentions {"dataType":"EVENT","maximumAge":30}`, "/retention/retentions/{new}", `{"maximumAge":40}`},
	{`POST {agent}/decoders {"name":"flow","url":"{receiver}"}`, "{agent}/decoders/flow", `{"timeout":7}`},
	{
		`POST {agent}/alarmRules {"name":"low","path":"/3/0/9","levels":[{"severity":"MINOR","below":20}]}`,
		"{agent}/alarmRules/low", `{"name":"low","path":"/3/0/9","levels":[{"severity":"MINOR","below":30}]}`,
	},
	{`POST {agent}/reports {"name":"all","type":"alarms","to":["a@example.com"],"paused":true}`, "{agent}/reports/all", `{"format":"csv"}`},
	{
		`POST {agent}/subscriptions {"name":"plant","kinds":["alarms"],"target":{"type":"webhook","url":"{receiver}"}}`,
		"{agent}/subscriptions/plant", `{"rateLimit":5}`,
	},
	{
		`new = POST {agent}/campaigns {"name":"Read","operationPrototype":{"c8y_Command":{"text":"read /3/0/9"}},"targets":{"filter":"*"}}`,
		"{agent}/campaigns/{new}", `{"note":"Ticket 7"}`,
	},
	{`new = POST {agent}/groups {"path":"North"}`, "/inventory/managedObjects/{new}", `{"name":"South"}`},
	{"", "/inventory/managedObjects/{id}", `{"c8y_Notes":"In the cellar"}`},
	{`POST {agent}/deviceRegistration {"endpointId":"valve","securityMode":"NO_SEC"}`, "{agent}/deviceRegistration/valve", `{"lwm2mRequestTimeout":19000}`},
}

func TestConditionalRequests(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	nodes := startCluster(t, "a", "b")
	w := newWorld(t, nodes[0])
	tagOf := func(t *testing.T, path string) string {
		t.Helper()
		return w.expect(t, http.StatusOK, http.MethodGet, w.expand(path), "").Header.Get("ETag")
	}
	for _, r := range editableResources {
		t.Run(strings.ReplaceAll(r.path, "/", " "), func(t *testing.T) {
			if r.create != "" {
				w.call(t, r.create)
			}
			path := w.expand(r.path)
			old := tagOf(t, path)
			changed := nodes[1].expect(t, http.StatusOK, http.MethodPut, path, r.change, "If-Match", old).Header.Get("ETag")
			w.expect(t, http.StatusPreconditionFailed, http.MethodPut, path, r.change, "If-Match", old)
			if now := tagOf(t, path); now != changed || now == old {
				t.Errorf("the tag was %s, the change returned %s, and the tag is now %s", old, changed, now)
			}
			if r.create != "" {
				w.expect(t, http.StatusPreconditionFailed, http.MethodDelete, path, "", "If-Match", old)
			}
		})
	}

	t.Run("a mapping has the tag of its device type", func(t *testing.T) {
		deviceType := w.expand("{agent}/deviceProtocols/3")
		old := tagOf(t, deviceType)
		nodes[1].expect(t, http.StatusOK, http.MethodPut, deviceType+"/resources/9", `{"event":{"type":"a","text":"b"}}`, "If-Match", old)
		w.expect(t, http.StatusPreconditionFailed, http.MethodDelete, deviceType+"/resources/9", "", "If-Match", old)
	})

	t.Run("a profile is replaced by a POST", func(t *testing.T) {
		const profile = `{"name":"p","replace":true,"values":[{"path":"/1/0/1","type":"Integer","value":%d}]}`
		profiles := w.expand("{agent}/profiles")
		w.expect(t, http.StatusCreated, http.MethodPost, profiles, fmt.Sprintf(profile, 1))
		old := tagOf(t, profiles+"/p")
		w.expect(t, http.StatusCreated, http.MethodPost, profiles, fmt.Sprintf(profile, 2), "If-Match", old)
		w.expect(t, http.StatusPreconditionFailed, http.MethodPost, profiles, fmt.Sprintf(profile, 3), "If-Match", old)
	})

	t.Run("messages and logins change no tag", func(t *testing.T) {
		const device, user = "/inventory/managedObjects/{other}", "/user/management/users/admin"
		before := tagOf(t, device) + tagOf(t, user)
		w.register(t, "spare", 120)
		signIn(t, w.node)
		if after := tagOf(t, device) + tagOf(t, user); after != before {
			t.Errorf("the tags have changed from %s to %s", before, after)
		}
	})

	t.Run("one of several simultaneous changes succeeds", func(t *testing.T) {
		for _, path := range []string{"/user/management/users/ann", w.expand("/inventory/managedObjects/{id}")} {
			old := tagOf(t, path)
			var successes atomic.Int32
			var requests sync.WaitGroup
			for i := range 8 {
				requests.Go(func() {
					reply, err := nodes[i%2].Do(http.MethodPut, path, fmt.Sprintf(`{"lastName":"%d"}`, i), "If-Match", old)
					if reply.Status == http.StatusOK {
						successes.Add(1)
					} else if reply.Status != http.StatusPreconditionFailed {
						t.Errorf("%s: %d %s %v", path, reply.Status, reply.Body, err)
					}
				})
			}
			requests.Wait()
			if successes.Load() != 1 {
				t.Errorf("%d changes of %s have succeeded with the same tag", successes.Load(), path)
			}
		}
	})
}

// unconditionalPuts lists the PUT routes that give an order or a single value, or change what devices have reported.
const unconditionalPuts = "cancelFirmwareUpdate changePassword pinView putProblemAside replaceBinary replaceDevice " +
	"replaceEventFile revokeCertificates setMessageRecording setUserPassword suspendDevice updateAlarm updateAlarms " +
	"updateBulkOperation updateEvent updateOperation"

func TestEveryEditAcceptsIfMatch(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	var document struct {
		Paths map[string]struct {
			Put *struct {
				OperationID string
				Responses   map[string]any
			}
		}
	}
	must(t, json.Unmarshal(start(t).expect(t, http.StatusOK, http.MethodGet, admin.DocumentPath, "").Body, &document))
	var without []string
	for _, item := range document.Paths {
		if item.Put != nil && item.Put.Responses["412"] == nil {
			without = append(without, item.Put.OperationID)
		}
	}
	slices.Sort(without)
	if got := strings.Join(without, " "); got != unconditionalPuts {
		t.Errorf("the PUT routes without If-Match are %s; add a new edit to editableResources in node/admin", got)
	}
}
