package scope

import (
	"errors"
	"reflect"
	"slices"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
)

func TestEmptyScopeIsNotTheWholeTenant(t *testing.T) {
	var whole *Scope
	empty, some := New(nil), New([]ids.Object{3, 1, 3})
	if whole.Groups() != nil || whole.Intersect(nil) != nil || !whole.HasAnyGroup(nil) {
		t.Error("a nil scope restricts something")
	}
	if empty.Groups() == nil || empty.Intersect(nil) == nil || some.Intersect([]ids.Object{2}) == nil || empty.HasGroup(1) {
		t.Error("an empty selection has become the whole tenant")
	}
	if got := some.Intersect([]ids.Object{1, 2}); !slices.Equal(got, []ids.Object{1}) {
		t.Errorf("the intersection is %v", got)
	}
	keys := map[string]bool{whole.CacheKey(): true, empty.CacheKey(): true, some.CacheKey(): true, New([]ids.Object{1, 3}).CacheKey(): true}
	if len(keys) != 3 {
		t.Errorf("three different scopes have the cache keys %v", keys)
	}
}

func TestNarrowDeniesAServiceThatKnowsNoScopes(t *testing.T) {
	if got, err := Narrow(nil, "service"); got != "service" || err != nil {
		t.Errorf("without a limit: %q, %v", got, err)
	}
	if got, err := Narrow(New(nil), "service"); got != "" || err != ErrDenied {
		t.Errorf("with a limit: %q, %v", got, err)
	}
}

// A neutral route has the zero Backend. No method of it may succeed or panic.
func TestZeroBackendDeniesEverything(t *testing.T) {
	var b Backend
	for _, wrapper := range []any{b, b.Credentials(), b.Packages()} {
		for method, call := range reflect.ValueOf(wrapper).Methods() {
			var arguments []reflect.Value
			for in := range call.Type().Ins() {
				arguments = append(arguments, reflect.Zero(in))
			}
			invoke := call.Call
			if call.Type().IsVariadic() {
				invoke = call.CallSlice
			}
			results := invoke(arguments)
			if last := results[len(results)-1]; last.Type() == reflect.TypeFor[error]() {
				if err, _ := last.Interface().(error); !errors.Is(err, api.ErrForbidden) {
					t.Errorf("%s: %v", method.Name, err)
				}
			}
		}
	}
}

func TestCheckOperation(t *testing.T) {
	for body, allowed := range map[string]bool{
		`"c8y_Command":{"text":"read /3/0\nwrite /1/0/1 300\nexecute /3/0/4"},"description":"x","retry":true`: true,

		`"c8y_Command":{"text":"writeb /19/0/0 0a0b"}`:                           true,
		`"c8y_Command":{"text":"write /3/0/14 \"binary:1 /dev0/3\""}`:            true,
		`"c8y_Command":{"text":"read /25"}`:                                      true,
		`"c8y_Command":{"text":"raed /3"}`:                                       true, // the device's queue rejects it
		`"c8y_Command":{"text":"read /3\nwriteb /5/0/0 binary:1"}`:               false,
		`"c8y_Command":{"text":"coap {\"method\":\"get\",\"uri\":\"/3\"}"}`:      false,
		`"c8y_Command":{"text":"fwupdate a;1;http://127.0.0.1/a"}`:               false,
		`"c8y_Command":{"text":"swupdate [{\"name\":\"a\",\"version\":\"2\"}]"}`: false,
		`"c8y_Command":{"text":"read /dev0/3303"}`:                               false,
		`"c8y_Command":{"text":"cread /3 /"}`:                                    false,
		`"c8y_Command":{"text":"delete /25/0"}`:                                  false,
		`"c8y_Command":{"text":"cwrite /3/0/14 x /25/0/1 y"}`:                    false,
		`"c8y_Command":{"text":"read /3"},"bulkOperationId":1`:                   false,
		`"c8y_Restart":{}`: false,
	} {
		n, err := platform.ParseNewOperation([]byte(`{"deviceId":"1",` + body + `}`))
		if err != nil {
			t.Fatal(body, err)
		}
		if err := checkOperation(&n); allowed && err != nil || !allowed && !errors.Is(err, api.ErrForbidden) {
			t.Errorf("%s: %v", body, err)
		}
	}
}

func TestAllowedChange(t *testing.T) {
	fragments, _ := platform.ParseFragments([]byte(`{"c8y_IsDevice":{},"lwm2mEndpoint":"n1","c8y_Notes":"old"}`))
	device := &platform.ManagedObject{Name: "n1", Fragments: fragments}
	const forbidden = ""
	for body, want := range map[string]string{
		`{"c8y_Position":null,"dormouse_Attributes":{"a":"b"}}`:                  `{"c8y_Position":null,"dormouse_Attributes":{"a":"b"}}`,
		`{"name":"n1","c8y_Notes":"old","absent":null,"c8y_Position":{"lat":1}}`: `{"c8y_Position":{"lat":1}}`,
		`{"name":"mine"}`:          forbidden,
		`{"type":"other"}`:         forbidden,
		`{"owner":"ann"}`:          forbidden,
		`{"c8y_Notes":"new"}`:      forbidden,
		`{"c8y_Notes":null}`:       forbidden,
		`{"c8y_IsDeviceGroup":{}}`: forbidden,
	} {
		change, _ := platform.ParseObjectChange([]byte(body))
		allowed, err := allowedChange(device, change)
		got := string(allowed.Fragments.Append(nil))
		if want == forbidden && !errors.Is(err, api.ErrForbidden) || want != forbidden && got != want {
			t.Errorf("%s: %s, %v", body, got, err)
		}
		if want != forbidden && (allowed.Type != nil || allowed.Name != nil || allowed.Owner != nil) {
			t.Errorf("%s changes more than fragments: %+v", body, allowed)
		}
	}
}
