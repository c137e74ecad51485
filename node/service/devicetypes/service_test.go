package devicetypes_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/devicetypes"
	"dormouse/node/service/devicetypes/devicetypestest"
)

// client is somebody of a tenant.
type client struct {
	*testing.T
	s  *devicetypes.Service
	by *access.Principal
}

func (c client) upload(file string, how api.ProtocolUpload) (api.UploadedProtocols, error) {
	return c.s.Upload(c.Context(), c.by, []byte(file), how)
}

func (c client) put(file string) {
	c.Helper()
	if _, err := c.upload(file, api.ProtocolUpload{}); err != nil {
		c.Fatal(err)
	}
}

func (c client) mapped(version lwm2m.Version, json string) {
	c.Helper()
	if _, err := c.s.Map(c.Context(), c.by, 40000, version, 1, []byte(json)); err != nil {
		c.Fatal(err)
	}
}

// event is what becomes of resource 1 of the pumps of a tenant, "" for nothing.
func (c client) event() string {
	r := c.s.Set(access.Stored(c.by.Tenant)).Resource(lwm2m.NewPath(40000, 0, 1), lwm2m.V1_0)
	if r == nil {
		return "unknown"
	}
	if r.Mapping == nil || r.Mapping.Event == nil {
		return ""
	}
	return r.Mapping.Event.Type
}

func clients(t *testing.T) (management, acme client) {
	s := devicetypestest.New()
	of := func(tenant string) client {
		return client{t, s, &access.Principal{Tenant: tenant, Home: tenant, User: "ann", Permissions: access.ProtocolWrite}}
	}
	return of(access.Management), of("acme")
}

const event = `{"event":{"type":"%","text":"x"}}`

func named(name string) string { return strings.Replace(event, "%", name, 1) }

// TestInForce: a change holds at once, of one's own tenant over that of management, and what
// is removed lets the inherited one hold again.
func TestInForce(t *testing.T) {
	management, acme := clients(t)
	want := func(step, ofManagement, ofAcme string) {
		t.Helper()
		if a, b := management.event(), acme.event(); a != ofManagement || b != ofAcme {
			t.Errorf("%s: %q and %q, want %q and %q", step, a, b, ofManagement, ofAcme)
		}
	}
	want("before", "unknown", "unknown")
	management.put(devicetypestest.Pump)
	want("a definition", "", "")
	management.mapped(lwm2m.Version{}, named("m"))
	want("a mapping", "m", "m")
	acme.mapped(lwm2m.V1_0, named("a"))
	want("a mapping over an inherited definition", "m", "a")
	management.put(strings.ReplaceAll(devicetypestest.Pump, "outlet", "inlet"))
	want("another upload", "m", "a")
	acme.mapped(lwm2m.V1_0, `{}`)
	want("an inherited mapping is switched off", "m", "")
	if _, err := acme.s.Map(t.Context(), acme.by, 40000, lwm2m.V1_0, 1, nil); err != nil {
		t.Fatal(err)
	}
	want("the own mapping is removed", "m", "m")
	if err := acme.s.RemoveProtocol(t.Context(), acme.by, 40000, lwm2m.Version{}); !errors.Is(err, api.ErrConflict) {
		t.Errorf("an inherited one is removed: %v", err)
	}
	if err := management.s.RemoveProtocol(t.Context(), management.by, 40000, lwm2m.Version{}); err != nil {
		t.Fatal(err)
	}
	want("all is removed", "unknown", "unknown")
	management.put(devicetypestest.Pump)
	want("uploaded anew", "", "")
}

// TestUpload: a file is stored whole or not at all, and what it would change is told before.
func TestUpload(t *testing.T) {
	_, acme := clients(t)
	newer := strings.Replace(devicetypestest.Pump, "</ObjectURN>", "</ObjectURN><LWM2MVersion>1.1</LWM2MVersion><ObjectVersion>1.2</ObjectVersion>", 1)
	if u, err := acme.upload(devicetypestest.Pump, api.ProtocolUpload{DryRun: true}); err != nil || len(u.Objects) != 1 || acme.event() != "unknown" {
		t.Errorf("a dry run: %+v, %v", u, err)
	}
	acme.put(devicetypestest.Pump)
	first, err := acme.s.Protocol("acme", 40000, lwm2m.Version{})
	if err != nil || first.Created.IsZero() || first.Origin != devicetype.Own {
		t.Fatalf("%+v, %v", first, err)
	}
	if u, err := acme.upload(strings.ReplaceAll(devicetypestest.Pump, "outlet", "inlet"), api.ProtocolUpload{}); err != nil || len(u.Objects[0].Changes) != 1 {
		t.Errorf("a change: %+v, %v", u, err)
	}
	if p, err := acme.s.Protocol("acme", 40000, lwm2m.Version{}); err != nil || !p.Created.Equal(first.Created) || p.Object.Resource(1).Description != "at the inlet" {
		t.Errorf("%+v, %v", p, err)
	}
	acme.put(newer)
	if p, err := acme.s.Protocol("acme", 40000, lwm2m.Version{}); err != nil || p.Object.Version.String() != "1.2" {
		t.Errorf("the newest is %+v, %v", p.Object, err)
	}
	if err := acme.s.RemoveProtocol(t.Context(), acme.by, 40000, lwm2m.Version{}); !errors.Is(err, api.ErrConflict) || !strings.Contains(err.Error(), "1.0, 1.2") {
		t.Errorf("one of two: %v", err)
	}
	valve := strings.NewReplacer("<Name>Pump<", "<Name>Valve<", ">Pressure<", ">Angle<", ">Set Point<", ">Torque<").Replace(devicetypestest.Pump)
	if _, err := acme.upload(valve, api.ProtocolUpload{}); !errors.Is(err, api.ErrConflict) || !strings.Contains(err.Error(), `"Pump"`) {
		t.Errorf("another object: %v", err)
	}
	for range 2 { // who replaced one may go on to change it
		if _, err := acme.upload(valve, api.ProtocolUpload{Replace: true}); err != nil {
			t.Error(err)
		}
		if _, err := acme.upload(strings.ReplaceAll(valve, "outlet", "inlet"), api.ProtocolUpload{}); err != nil {
			t.Error(err)
		}
	}
	for name, file := range map[string]string{
		"a fault in the second object": strings.Replace(devicetypestest.Pump, "</LWM2M>", "<Object><Name>x</Name></Object></LWM2M>", 1),
		"another document":             `{"objectId":1}`, "nothing": "",
	} {
		if _, err := acme.upload(strings.ReplaceAll(file, "40000", "40001"), api.ProtocolUpload{}); !errors.Is(err, api.ErrUnprocessable) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := acme.s.Protocol("acme", 40001, lwm2m.Version{}); !errors.Is(err, api.ErrNotFound) {
		t.Errorf("a part was stored: %v", err)
	}
	var many strings.Builder
	for id := range 14 {
		fmt.Fprintf(&many, `<Item ID="%d"><Name>x</Name><Operations>R</Operations><Type>Float</Type><Description>%s</Description></Item>`, 10+id, strings.Repeat("x", 60_000))
	}
	long := strings.Replace(strings.ReplaceAll(devicetypestest.Pump, "40000", "40002"), "</Resources>", many.String()+"</Resources>", 1)
	if _, err := acme.upload(long, api.ProtocolUpload{}); !errors.Is(err, api.ErrTooLarge) {
		t.Errorf("a long one: %v", err)
	}
}

// TestMapRefuses names what is wrong.
func TestMapRefuses(t *testing.T) {
	_, acme := clients(t)
	acme.put(devicetypestest.Pump)
	for _, c := range []struct {
		object, resource uint16
		json, says       string
		kind             error
	}{
		{1, 1, `{}`, "Upload the object's definition file", api.ErrNotFound},
		{40000, 7, `{}`, "has no resource 7", api.ErrNotFound},
		{40000, 1, `{"event":{"type":"t"}}`, "event.text: is required", api.ErrUnprocessable},
		{40000, 1, `{"customActions":[{"decoder":"d"}]}`, `the decoder "d" does not exist`, api.ErrUnprocessable},
		{40000, 1, `[`, "", api.ErrUnprocessable},
	} {
		_, err := acme.s.Map(t.Context(), acme.by, c.object, lwm2m.Version{}, c.resource, []byte(c.json))
		if !errors.Is(err, c.kind) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v", c.json, err)
		}
	}
	acme.by.Permissions = access.ProtocolRead
	if _, err := acme.upload(strings.ReplaceAll(devicetypestest.Pump, "40000", "40001"), api.ProtocolUpload{}); !errors.Is(err, access.ErrForbidden) {
		t.Errorf("who may only read: %v", err)
	}
}

func TestPlaceholdersAreStoredAsTyped(t *testing.T) {
	_, acme := clients(t)
	acme.put(devicetypestest.Pump)
	for _, name := range []string{"door{{instance}}", "door{instance}"} {
		acme.mapped(lwm2m.V1_0, named(name))
		got := acme.event()
		if got != name {
			t.Errorf("%s is read as %s", name, got)
		}
	}
}
