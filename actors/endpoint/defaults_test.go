package endpoint

import (
	"fmt"
	"testing"
	"time"

	"dormouse/actors/firmware"
	"dormouse/codec/model"
)

// A default has the effect of the same setting on the device. The device's own setting wins,
// and devices of other tenants are not concerned.
func TestTenantDefaults(t *testing.T) {
	values := map[string][2]string{ // of the tenant, of a device
		"awakeTimeRegistrationParameter": {`5000`, `0`}, "lwm2mRequestTimeout": {`30000`, `40000`},
		"serializationFormat": {`"TLV"`, `"TEXT"`}, "binaryDeliveryEncoding": {`"TLV"`, `"OPAQUE"`},
		"enableResourceLevelTimestamp": {`true`, `false`}, "disableInternalObjectInstanceActions": {`true`, `false`},
		retainOldValues: {`false`, `true`}, "fwResetStateMachineOnStart": {`false`, `true`}, "disableFirmwareStateMachine": {`true`, `false`},
		firmware.VerifyVersionSetting: {`false`, `true`},
		"fwUpdateDeliveryMethod":      {`"PULL"`, `"PUSH"`}, "fwUpdateSupportedDeviceProtocol": {`"HTTP"`, `"COAP"`}, "fwUpdateResetMechanism": {`"PACKAGE"`, `"PACKAGE_URI"`},
	}
	for _, name := range Defaultable {
		fragment := func(value string) string { return `{"` + name + `":` + value + `}` }
		defaults, err := NewDefaults(storedFragments(fragment(values[name][0])))
		if err != nil {
			t.Fatal(err)
		}
		env := &Env{Config: Config{RequestTimeout: time.Minute, MaxRequestTimeout: time.Hour}, Model: model.Core()}
		env.Defaults = func(tenant string) *Defaults { return map[string]*Defaults{"acme": defaults}[tenant] }
		effect := func(tenant, own string) string {
			e := New(&Shard{Env: env}, 1)
			e.known, e.whole.Tenant = true, tenant
			if e.whole.Settings, err = e.whole.Settings.With(storedFragments(fragment(own))); err != nil {
				t.Fatal(err)
			}
			e.summarize()
			d := e.device(time.Time{})
			return fmt.Sprintln(e.at.Window, e.at.HasWindow, e.requestTimeout(), d.Preferred, d.Binaries, e.flag(name),
				e.settingsFor(retainOldValues).retains(), firmware.ReadSettings(e.defaults().fill(&e.whole.Settings)))
		}
		if got := effect("acme", "null"); got != effect("", values[name][0]) || got == effect("", "null") {
			t.Errorf("%s: the default has the effect %s", name, got)
		}
		if got := effect("acme", values[name][1]); got != effect("", values[name][1]) {
			t.Errorf("%s: the device's own setting has the effect %s", name, got)
		}
	}
}
