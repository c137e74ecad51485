package app_test

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"dormouse/bench/device/secure"
	"dormouse/codec/coap"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// refusals are what the API says of devices that were refused, as "cause endpoint pskId listener".
func refusals(t testing.TB, api *apptest.API) (list []string, all api.Refusals) {
	t.Helper()
	r := must[apptest.Reply](t)(api.Expect(http.StatusOK, http.MethodGet, platform.RefusalsPath, ""))
	check(t, json.Unmarshal(r.Body, &all))
	for _, r := range all.List {
		list = append(list, strings.TrimSpace(fmt.Sprint(r.Cause, " ", r.Endpoint, " ", r.Identity, " ", r.Listener)))
	}
	return list, all
}

// TestWhoKnocked: whoever is refused is in the list, with the reason, for those whom it
// concerns.
func TestWhoKnocked(t *testing.T) {
	c := settings(t.TempDir())
	c.AcceptUnknown = false
	n := start(t, c, app.Options{})
	last := func(want string, device bool) {
		t.Helper()
		check(t, apptest.Eventually(func() error {
			list, all := refusals(t, n.api)
			// A client may repeat the flight that was refused before it, which is news again.
			at := slices.Index(list[:min(2, len(list))], want)
			if at < 0 {
				return fmt.Errorf("the list is %q, want %q first", list, want)
			}
			if r := all.List[at]; (r.Device != "") != device || r.Count < 1 || !strings.HasPrefix(r.Address, "127.0.0.1:") || !strings.HasSuffix(r.Reason, ".") {
				return fmt.Errorf("%+v", r)
			}
			return nil
		}))
	}
	plain, bootstrap, sealed := dial(t, n.CoAP()[0]), dial(t, n.BootstrapCoAP()[0]), dial(t, n.CoAPS()[0])
	asks := func(c *apptest.Client, path string, queries ...string) {
		t.Helper()
		if a := ask(t, c, c.New(coap.Confirmable, coap.POST, path, queries...)); a.Code < coap.BadRequest {
			t.Errorf("/%s %q is answered %s", path, queries, a.Code)
		}
	}
	asks(plain, "rd", "ep=nobody", "lwm2m=1.1")
	last("unknown_endpoint nobody  coap", false)
	asks(plain, "rd", "lwm2m=1.1")
	last("no_name   coap", false)
	asks(plain, "rd", "ep=odd", "lwm2m=7")
	last("bad_request odd  coap", false)
	asks(plain, "bs", "ep=lost")
	last("bootstrap_here lost  coap", false)
	asks(bootstrap, "rd", "ep=lost")
	last("register_here lost  bootstrap", false)
	asks(bootstrap, "bs", "ep=nobody")
	last("unknown_endpoint nobody  bootstrap", false)
	check(t, sealed.Write(must[[]byte](t)(sealed.New(coap.Confirmable, coap.POST, "rd", "ep=naked").Append(nil))))
	last("no_dtls naked  coaps", false)
	check(t, plain.Write([]byte{byte(dtlsrec.TypeHandshake), 0xfe, 0xfd, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 1}))
	last("dtls   coap", false)

	n.announced(t, `{"endpointId":"meter","securityMode":"PSK","lwm2mPskId":"meter","lwm2mPskKey":"`+hex.EncodeToString(mouseKey)+`"}`)
	asks(plain, "rd", "ep=meter", "lwm2m=1.1")
	last("plain_coap meter  coap", true)
	for name, want := range map[string]string{"meter": "wrong_key meter meter coaps", "nobody": "unknown_identity  nobody coaps"} {
		if unprovisioned(t, n, name).handshake(secure.Options{Key: []byte("another")}) == nil {
			t.Errorf("%s comes in with another key", name)
		}
		last(want, name == "meter")
	}
	n.announced(t, `{"endpointId":"plain","securityMode":"NO_SEC"}`)
	must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodPut, platform.DeviceAddress("plain", "suspension"), `{"suspended":true}`))
	asks(plain, "rd", "ep=plain", "lwm2m=1.1")
	last("suspended plain  coap", true)

	// What is another tenant's, management does not see, and the other way round.
	check(t, n.api.Provision("theirs", "theirs", mouseKey))
	_, err := n.api.Expect(http.StatusCreated, http.MethodPost, "/tenant/tenants", `{"id":"acme","adminName":"ann","adminPass":"`+strings.TrimSpace(annsWord)+`"}`)
	check(t, err)
	ann := n.api.As("acme/ann", strings.TrimSpace(annsWord))
	if list, _ := refusals(t, ann); len(list) != 0 {
		t.Errorf("another tenant sees %q", list)
	}
	must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodPost, platform.DeviceAddress("meter", "move"), `{"tenant":"acme"}`))
	if unprovisioned(t, n, "meter").handshake(secure.Options{Key: []byte("another")}) == nil {
		t.Error("meter comes in with another key")
	}
	asks(plain, "rd", "ep=meter", "lwm2m=1.1")
	check(t, apptest.Eventually(func() error {
		if list, _ := refusals(t, ann); len(list) != 2 {
			return fmt.Errorf("the tenant of the device sees %q", list)
		}
		return nil
	}))
}

// everyKnock has a stranger refused at each node, and all of them told by each.
func everyKnock(t *testing.T, nodes []node) {
	t.Helper()
	for i, n := range nodes {
		c := dial(t, n.CoAP()[0])
		ask(t, c, c.New(coap.Confirmable, coap.POST, fmt.Sprint("nothing/", i)))
	}
	for _, n := range nodes {
		list, all := refusals(t, n.api)
		if len(all.List) < len(nodes) || len(all.Missing) != 0 {
			t.Errorf("the list has %q, and missing are %v", list, all.Missing)
		}
	}
}
