package app_test

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"net/http"
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// The message log has a bootstrap step by step, and never the key that it hands over.
func TestBootstrapInTheMessageLog(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := memberOf(t.TempDir(), "a")
	c.CoAPS, c.BootstrapCoAP = []string{"127.0.0.1:0"}, []string{"127.0.0.1:0"}
	n := start(t, c, app.Options{})
	n.settled(t)
	key := []byte("a planted secret")
	n.announced(t, `{"endpointId":"mouse","securityMode":"PSK","lwm2mPskId":"mouse","lwm2mPskKey":"`+hex.EncodeToString(key)+
		`","bootstrapSecurityMode":"NO_SEC","lwm2mServerUri":"coaps://127.0.0.1:1"}`)
	named := must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, platform.ExternalIDAddress(platform.Serial, "mouse"), ""))
	id := must[platform.ExternalID](t)(apptest.DecodeExternalID(named.Body)).Object.String()

	device := must[*apptest.Client](t)(apptest.Dial(n.BootstrapCoAP()[0], func(m *coap.Message) exchange.Answer {
		codes := map[coap.Code]coap.Code{coap.GET: coap.NotFound, coap.DELETE: coap.Deleted, coap.PUT: coap.Changed, coap.POST: coap.Changed}
		return exchange.Answer{Code: codes[m.Code], Format: lwm2m.FormatNone}
	}))
	t.Cleanup(func() { check(t, device.Close()) })
	logged := func(what string) {
		t.Helper()
		check(t, apptest.Eventually(func() error {
			if r := n.recorded(t, id, ""); r.find(what).Code == "" {
				return fmt.Errorf("no answered %s in %+v", what, r)
			}
			return nil
		}))
	}
	must[*coap.Message](t)(device.Exchange(device.New(coap.Confirmable, coap.POST, "bs", "ep=mouse")))
	for _, what := range []string{"Bootstrap-Request", "Bootstrap-Write", "Bootstrap-Finish"} {
		logged(what)
	}
	request := device.New(coap.Confirmable, coap.GET, "bspack", "ep=mouse")
	request.AddUint(coap.OptAccept, uint32(lwm2m.FormatSenMLCBOR))
	if pack := must[*coap.Message](t)(device.Exchange(request)); !bytes.Contains(pack.Payload, key) {
		t.Errorf("the device did not get its key: %v", pack)
	}
	logged("Bootstrap-Pack-Request")

	capture := must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, platform.DeviceAddress(id, "messages.pcapng"), "")).Body
	if bytes.Contains(capture, key) || !bytes.Contains(capture, []byte("coaps://127.0.0.1:1")) {
		t.Errorf("the capture must have the server and not the key: %q", capture)
	}
}
