package browser

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
)

// Somebody adds a decoder, tries it, and finds out why a value was refused.
func TestDecoders(t *testing.T) {
	t.Parallel()
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), `"value":"43"`) {
			io.WriteString(w, `{"success":false,"message":"It has three bytes at least."}`)
			return
		}
		io.WriteString(w, `{"success":true,"measurements":[{"type":"climate","series":"climate","values":[{"seriesName":"t","value":23.5}]}]}`)
	}))
	t.Cleanup(service.Close)
	n := start(t, acceptUnknown, func(c *config.Config) { c.DecoderTargets = "127.0.0.1/32" })
	d := n.device(t, "climate")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.press("Device types")
	w.press("Decoders")
	w.see("No decoders yet")
	w.fill("Name", "climate")
	w.fill("Address", service.URL)
	w.press("Add")
	w.see("No values are waiting to be decoded")
	w.fill("Bytes in hex", "00 eb 37")
	w.press("Decode")
	w.see("200 after")
	w.see(`"seriesName": "t"`)

	if _, err := n.Expect(http.StatusCreated, http.MethodPost, "/service/lwm2m-agent/deviceProtocols", temperatureDDF, "Content-Type", "application/xml"); err != nil {
		t.Fatal(err)
	}
	w.visit("/ui/types/3303/1.0?r=5701")
	w.press("Decoder")
	w.press("climate")
	w.press("Save")
	w.see("Decoder climate")
	w.visit("/ui/types/decoders/climate")
	if err := apptest.Eventually(func() error { // nodes look for changed types now and then
		_, err := d.Send(lwm2m.Node{Path: lwm2m.NewPath(3303, 0, 5701), Value: lwm2m.String("C")})
		if err == nil && !strings.Contains(w.text(), "It has three bytes at least.") {
			err = errNothing
		}
		return err
	}); err != nil {
		t.Error(err)
	}
}

// Commands are checked while they are typed, and tried on one device before all get them.
func TestAfterRegistration(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	n.device(t, "meter")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/types/after")
	w.see("No commands run after a device registers")
	w.fill("Commands, one per line", "read /3/0/0\nreed /3/0")
	w.see("Line 2, column 1")
	w.fill("Commands, one per line", "read /3/0/0")
	w.see("All commands are valid")
	w.fill("Try it on one device first", "meter")
	w.press("Run it there")
	w.see("Apodemus")
	w.press("Save")
	w.see("1 command runs after each registration")
}
