package provision

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"dormouse/codec/platform"
)

// TestFragmentsBothWays: what a registration says of the managed object comes back
// from it, whatever the registration's own copy says.
func TestFragmentsBothWays(t *testing.T) {
	d := Device{
		Endpoint: "a", Mode: NoSec, Name: "Meter", Type: "meter", AwakeTime: Some(time.Duration(0)), RequestTimeout: Some(time.Minute),
		Serialization: "TLV", LogLevel: "VERBOSE", ResetOnStart: Some(false), AvailabilityInterval: Some(time.Hour), FirmwareURL: "https://a.example/b",
	}
	stored := platform.Fragments(nil).Merge(d.Fragments())
	const want = `{"c8y_RequiredAvailability":{"responseInterval":60},"name":"Meter","type":"meter","awakeTimeRegistrationParameter":0,"lwm2mRequestTimeout":60000,` +
		`"serializationFormat":"TLV","fwResetStateMachineOnStart":false,"fwUpdateURL":"https://a.example/b","logLevel":"VERBOSE"}`
	if got := string(stored.Append(nil)); got != want {
		t.Errorf("\n got %s\nwant %s", got, want)
	}
	old := Device{Endpoint: "a", Mode: NoSec, Name: "old", DisableFirmware: Some(true), AvailabilityInterval: Some(time.Minute)}
	if got := old.WithFragments(stored); !reflect.DeepEqual(got, d) {
		t.Errorf("\n got %+v\nwant %+v", got, d)
	}
	// Taken away again.
	none := Device{Endpoint: "a", Mode: NoSec}
	if left := stored.Merge(none.Fragments()); len(left) != 0 {
		t.Errorf("left: %s", left.Append(nil))
	}
}

func TestFragmentsThatAreNoFields(t *testing.T) {
	f, err := platform.ParseFragments([]byte(`{"logLevel":["x"],"lwm2mRequestTimeout":"1","type":7,"name":null,"c8y_RequiredAvailability":{"responseInterval":-1},"other":1,"awakeTimeRegistrationParameter":"5"}`))
	if err != nil {
		t.Fatal(err)
	}
	want := Device{Endpoint: "a", AwakeTime: Some(5 * time.Millisecond)}
	if got := (Device{Endpoint: "a", Type: "t"}).WithFragments(f); !reflect.DeepEqual(got, want) {
		t.Errorf("%+v", got)
	}
}

func TestAnAutomaticIntervalFollowsTheLifetime(t *testing.T) {
	d := Device{AvailabilityInterval: Some(time.Hour), AutoAvailabilityInterval: Some(true)}
	if raw := d.Fragments().Get(requiredAvailability); string(raw) != "null" {
		t.Errorf("%s", raw)
	}
	if got := d.WithFragments(d.Fragments()); !reflect.DeepEqual(got, d) {
		t.Errorf("%+v", got)
	}
	object := d.Fragments()
	object[0].Raw = []byte(`{"responseInterval":62}`)
	if got := d.WithFragments(object); !reflect.DeepEqual(got, d) {
		t.Errorf("the interval that is derived from the lifetime has become a setting: %+v", got)
	}
}

func TestAnIntervalEndsMaintenanceModeAlthoughItIsAutomatic(t *testing.T) {
	object, err := platform.ParseFragments([]byte(`{"autoManageAvailabilityRequiredInterval":true,"c8y_RequiredAvailability":{"responseInterval":-1}}`))
	if err != nil {
		t.Fatal(err)
	}
	interval := Some(45 * time.Minute)
	current := Device{AvailabilityInterval: interval}.WithFragments(object)
	if current.AvailabilityInterval.Given || !slices.Contains(current.UntouchedFragments(&current, nil), requiredAvailability) {
		t.Error("writing the configuration back would end maintenance mode")
	}
	changed := current
	changed.AvailabilityInterval = interval
	if slices.Contains(current.UntouchedFragments(&changed, nil), requiredAvailability) {
		t.Error("setting the interval leaves the device in maintenance mode")
	}
}
