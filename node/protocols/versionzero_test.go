package protocols_test

import (
	"strings"
	"testing"

	"dormouse/actors/access"
	"dormouse/codec/lwm2m"
	"dormouse/codec/protocol"
	"dormouse/node/protocols/protocolstest"
)

func TestVersionZeroIsAVersionOfItsOwn(t *testing.T) {
	c := client{t, protocolstest.New(), &access.Principal{Tenant: "acme", Home: "acme", User: "ann", Permissions: access.ProtocolWrite}}
	draft := strings.Replace(protocolstest.Pump, "</ObjectID>", "</ObjectID><ObjectVersion>0.0</ObjectVersion>", 1)
	want := func(event string) {
		t.Helper()
		if got := c.event(); got != event {
			t.Errorf("a device without a version gives %q, want %q", got, event)
		}
	}
	c.put(draft)
	c.mapped(protocol.VersionZero, `{"event":{"type":"draft","text":"draft"}}`)
	want("draft")
	c.put(protocolstest.Pump)
	want("")
	c.mapped(lwm2m.V1_0, `{"event":{"type":"final","text":"final"}}`)
	if err := c.s.RemoveProtocol(t.Context(), c.by, 40000, protocol.VersionZero); err != nil {
		t.Error(err)
	}
	want("final")
	if err := c.s.RemoveProtocol(t.Context(), c.by, 40000, protocol.VersionZero); err == nil || !strings.Contains(err.Error(), "no version 0.0") {
		t.Errorf("the second removal: %v", err)
	}
}
