package devicetypes_test

import (
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api/access"
	"dormouse/node/service/devicetypes/devicetypestest"
)

func TestVersionZeroIsAVersionOfItsOwn(t *testing.T) {
	c := client{t, devicetypestest.New(), &access.Principal{Tenant: "acme", Home: "acme", User: "ann", Permissions: access.ProtocolWrite}}
	draft := strings.Replace(devicetypestest.Pump, "</ObjectID>", "</ObjectID><ObjectVersion>0.0</ObjectVersion>", 1)
	want := func(event string) {
		t.Helper()
		if got := c.event(); got != event {
			t.Errorf("a device without a version gives %q, want %q", got, event)
		}
	}
	c.put(draft)
	c.mapped(devicetype.VersionZero, `{"event":{"type":"draft","text":"draft"}}`)
	want("draft")
	c.put(devicetypestest.Pump)
	want("")
	c.mapped(lwm2m.V1_0, `{"event":{"type":"final","text":"final"}}`)
	if err := c.s.RemoveProtocol(t.Context(), c.by, 40000, devicetype.VersionZero); err != nil {
		t.Error(err)
	}
	want("final")
	if err := c.s.RemoveProtocol(t.Context(), c.by, 40000, devicetype.VersionZero); err == nil || !strings.Contains(err.Error(), "no version 0.0") {
		t.Errorf("the second removal: %v", err)
	}
}
