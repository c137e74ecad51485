package app_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
)

// TestDecoderOfTheSDK: the service wants a login, rejects bad values with 400, and updates alarms by their types.
func TestDecoderOfTheSDK(t *testing.T) {
	t.Parallel()
	const login, bad, at = "Basic dC91OnB3", 7, api.DecodersPath + "/sdk"
	var calls atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != login {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		switch call := calls.Add(1); {
		case call <= bad:
			http.Error(w, `{"success":false,"message":"too short"}`, http.StatusBadRequest)
		case call == bad+1:
			_, _ = io.WriteString(w, `{"alarms":[{"type":"leak","text":"x","severity":"MAJOR"},{"type":"door","text":"x","severity":"MAJOR"}],
				"dataFragments":[{"key":"valve/state/by","value":"hand"}]}`)
		default:
			_, _ = io.WriteString(w, `{"alarmTypesToUpdate":{"CLEARED":["leak","none"],"ACKNOWLEDGED":["door"]},
				"dataFragments":[{"key":"valve/state/open","value":null,"valueAsObject":true}]}`)
		}
	}))
	defer server.Close()
	n := start(t, settings(t.TempDir()), app.Options{})
	decode(t, n.api, server.URL, map[int]string{5700: "sdk"})
	n.refused(t, http.StatusUnprocessableEntity, "one line", http.MethodPut, at, `{"authorization":"Basic a\nHost: b"}`)
	must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodPut, at, `{"authorization":"`+login+`"}`))
	must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodPut, at, `{"timeout":60,"url":"`+server.URL+`/v2"}`))
	n.refused(t, http.StatusUnprocessableEntity, "a different server", http.MethodPut, at, `{"url":"`+strings.Replace(server.URL, "http", "https", 1)+`"}`)
	d := n.device(t, "valve")
	for i := range bad + 2 {
		if code := must[coap.Code](t)(d.Send(lwm2m.Node{Path: temperature, Value: lwm2m.Float(float64(i))})); code != coap.Changed {
			t.Fatal(code)
		}
	}
	for path, want := range map[string]string{
		at:                                 fmt.Sprintf(`"waiting":0,"dead":%d,"hasAuthorization":true`, bad),
		at + "/dead":                       `"failure":"too short"`,
		platform.AlarmsPath + "?type=leak": `"status":"CLEARED"`,
		platform.AlarmsPath + "?type=door": `"status":"ACKNOWLEDGED"`,
		"/inventory/managedObjects?fragmentType=valve": `"valve":{"state":{"by":"hand","open":true}}`,
		"/audit/auditRecords?pageSize=100":             "hasAuthorization",
	} {
		check(t, apptest.Eventually(func() error {
			r, err := n.api.Expect(http.StatusOK, http.MethodGet, path, "")
			if body := string(r.Body); err == nil && (!strings.Contains(body, want) || strings.Contains(body, login)) {
				err = fmt.Errorf("%s: %s, want %s", path, body, want)
			}
			return err
		}))
	}
}

// TestDecoderAuthorizationSurvivesAKeyChange: the decoder gets its header after the old seal key is gone.
func TestDecoderAuthorizationSurvivesAKeyChange(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const login = "Bearer token"
	var got atomic.Value
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		got.Store(r.Header.Get("Authorization"))
		_, _ = io.WriteString(w, `{}`)
	}))
	defer server.Close()
	c := settings(t.TempDir())
	c.SealKey = config.Secret(keyOf(1))
	n := start(t, c, app.Options{})
	decode(t, n.api, server.URL, map[int]string{5700: "sdk"})
	// Without a secret, only the header has the old seal.
	must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodPut, api.DecodersPath+"/sdk", `{"secret":"","authorization":"`+login+`"}`))
	check(t, n.Stop())

	c.SealKey = config.Secret(keyOf(2) + "," + keyOf(1))
	must[string](t)(runUntil(c, "the old key may be removed"))

	c.SealKey = config.Secret(keyOf(2))
	n = start(t, c, app.Options{})
	must[coap.Code](t)(n.device(t, "valve").Send(lwm2m.Node{Path: temperature, Value: lwm2m.Float(21)}))
	check(t, apptest.Eventually(func() error {
		if header := got.Load(); header != login {
			return fmt.Errorf("the decoder got the header %v", header)
		}
		return nil
	}))
}
