package devicetypes_test

import (
	"errors"
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/omameter"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/devicetypes"
	"dormouse/node/service/devicetypes/devicetypestest"
)

func (c client) record(object uint16, v lwm2m.Version) []devicetypes.RecordedType {
	c.Helper()
	result, err := c.s.Record(c.Context(), c.by, object, v, false)
	if err != nil {
		c.Fatalf("object %d: %v", object, err)
	}
	return result.Types
}

// Every object of the registry can be recorded. A device with any of its versions then has a type,
// each mapping is one that a user could save, and no two resources share a series.
func TestRecordEveryObject(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	_, acme, _ := meterClients(t)
	for _, o := range devicetypes.Registry() {
		for _, recorded := range acme.record(o.ObjectID, lwm2m.Version{}) {
			if (len(recorded.Resources) == 0) != strings.Contains(recorded.Text, "nothing is recorded") || len(recorded.Resources) > devicetypes.MaxSuggestedResources {
				t.Errorf("%+v", recorded)
			}
		}
	}
	set, owners := acme.s.Set("acme"), map[string]lwm2m.Path{}
	for _, o := range model.Core().Objects() {
		p := set.Protocol(o.ID, o.Version)
		if p == nil {
			t.Fatalf("object %d version %s has no type", o.ID, o.Version)
		}
		for _, r := range p.Object.Resources {
			m, path := p.Resource(r.ID).Mapping, lwm2m.NewPath(o.ID, 0, r.ID)
			if m == nil {
				continue
			}
			if _, err := devicetype.ParseMapping(devicetype.AppendMapping(nil, m), &r); err != nil || m.AutoObserve == (r.ID == omameter.History) || o.ID < 3 || set.Registry().Secret(path) {
				t.Errorf("%s: %+v, %v", path, m, err)
			}
			if m.Measurement == nil {
				continue
			}
			series := m.Measurement.Fragment + "." + m.Measurement.Series
			if other, taken := owners[series]; taken && (other.Object() != o.ID || other != path && o.Resource(other.Resource()) != nil && o.Version.Major == 1) {
				t.Errorf("%s and %s share %s", other, path, series)
			}
			owners[series] = path
		}
	}
	for series, want := range map[string]lwm2m.Path{
		"Temperature.SensorValue": lwm2m.NewPath(3303, 0, 5700), "Device.BatteryLevel": lwm2m.NewPath(3, 0, 9), "Accelerometer.ZValue": lwm2m.NewPath(3313, 0, 5704),
		"Presence.DigitalInputState": lwm2m.NewPath(3302, 0, 5500), "WaterMeter.CumulatedWaterVolume": lwm2m.NewPath(3424, 0, 1), "Temperature.MinMeasuredValue": {},
	} {
		if owners[series] != want {
			t.Errorf("%s is of %s, want %s", series, owners[series], want)
		}
	}
	if !set.Resource(lwm2m.NewPath(3303, 1, 5700), lwm2m.V1_0).Mapping.UnitFromDevice {
		t.Error("a thermometer's own unit is not used")
	}
	if m := set.Resource(lwm2m.NewPath(3, 0, 9), lwm2m.V1_1).Mapping; m.UnitFromDevice || m.Measurement.Unit != "%" {
		t.Errorf("the battery has %+v", m.Measurement)
	}
}

// Record leaves alone what a tenant has or inherits, also a mapping that has outlived its definition.
func TestRecordKeepsMappings(t *testing.T) {
	management, acme := clients(t)
	if got := management.record(3303, lwm2m.V1_0); len(got) != 1 || got[0].Version != "1.0" || !got[0].Created || got[0].Resources[0].Kept {
		t.Errorf("the device's version: %+v", got)
	}
	if got := acme.record(3303, lwm2m.V1_1); got[0].Created || !got[0].Resources[0].Kept {
		t.Errorf("an inherited type: %+v", got)
	}
	if _, err := acme.s.Map(t.Context(), acme.by, 3303, lwm2m.V1_0, 5700, []byte(`{}`)); err != nil {
		t.Fatal(err)
	}
	if err := management.s.RemoveProtocol(t.Context(), management.by, 3303, lwm2m.V1_0); err != nil {
		t.Fatal(err)
	}
	got := acme.record(3303, lwm2m.Version{})
	if !got[0].Created || !strings.Contains(got[0].Text, "were not changed: Sensor Value (not as a measurement)") || acme.s.Set("acme").Observes(3303) {
		t.Errorf("a mapping that is switched off: %+v", got)
	}

	acme.put(devicetypestest.Pump)
	acme.mapped(lwm2m.V1_0, `{"measurement":{"type":"t","series":"Humidity.SensorValue"}}`)
	if got := acme.record(3304, lwm2m.Version{}); got[0].Resources[0].Series != "Humidity.SensorValue_of_3304_5700" {
		t.Errorf("a series that is taken: %+v", got)
	}
	if management.s.Set(access.Stored(access.Management)).Protocol(3304, lwm2m.V1_1) != nil {
		t.Error("another tenant has the type")
	}
}

func TestRecordRefusals(t *testing.T) {
	_, acme := clients(t)
	for object, v := range map[uint16]lwm2m.Version{39999: {}, 3303: {Major: 7}} {
		if _, err := acme.s.Record(t.Context(), acme.by, object, v, false); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("object %d version %s: %v", object, v, err)
		}
	}
}
